using KeyValueHistory = RxRaft.Testing.History<RxRaft.Testing.KeyValueCommand, LanguageExt.Option<string>>;

namespace RxRaft.Tests;

/// <summary>Adds events to a history of a key-value store, each one millisecond after the previous one.</summary>
internal static class KeyValueHistoryExtensions
{
    public static KeyValueHistory Invoke(this KeyValueHistory history, int client, KeyValueCommand command) =>
        history.AddInvocation(client, command, history.NextTime());

    public static KeyValueHistory Return(this KeyValueHistory history, int client, Option<string> result) =>
        history.AddReturn(client, result, history.NextTime());

    /// <summary>The client receives no result: the command may have been applied or not.</summary>
    public static KeyValueHistory Lose(this KeyValueHistory history, int client) => history.AddUnknownOutcome(client, history.NextTime());

    /// <summary>The client learns that the command was not applied.</summary>
    public static KeyValueHistory Reject(this KeyValueHistory history, int client) => history.AddRejection(client, history.NextTime());

    /// <summary>A command that returns before the next event.</summary>
    public static KeyValueHistory Execute(this KeyValueHistory history, int client, KeyValueCommand command, Option<string> result) =>
        history.Invoke(client, command).Return(client, result);

    private static TimeSpan NextTime(this KeyValueHistory history) => TimeSpan.FromMilliseconds(history.Events.Count);
}
