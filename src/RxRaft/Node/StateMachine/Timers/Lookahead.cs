using System.Threading.Tasks;

namespace RxRaft;

/// <summary>One search for a batch of due timers, which applies their commands in advance. Thread-safe.</summary>
/// <remarks>
/// It runs beside the thread that applies commands. Only a leader does this work, so on that thread a slow command would make every
/// leader look less healthy than its followers.
/// </remarks>
/// <param name="collect">Returns at least one command. It may take any time.</param>
/// <param name="getCommandName">Returns the name of the command that is being applied.</param>
/// <param name="term">That of the leader.</param>
/// <param name="start">On the node's clock.</param>
internal sealed class Lookahead(Func<Seq<Proposal>> collect, Func<string> getCommandName, Term term, MonotonicTime start)
{
    private readonly TaskCompletionSource<Seq<Proposal>> result = new();

    public Term Term => term;

    public bool HasEnded => result.Task.IsCompleted;

    /// <summary>The batch, once the search has ended. Throws its exception, so that a defect halts the node.</summary>
    public Seq<Proposal> Commands => result.Task.GetAwaiter().GetResult();

    /// <summary>Runs the search on the calling thread.</summary>
    /// <param name="simulation">May delay its end.</param>
    /// <param name="onEnded">Called once, after its end.</param>
    public void Run(Action<Seq<Proposal>, Action> simulation, Action onEnded)
    {
        try
        {
            var commands = collect();
            simulation(commands, () =>
            {
                result.SetResult(commands);
                onEnded();
            });
        }
        catch (Exception failure) when (!HasEnded)
        {
            result.SetException(failure);
            onEnded();
        }
    }

    /// <summary>Returns the message for <see cref="AlarmKind.TimerHangs"/>; null if there is no reason for it.</summary>
    public string? DescribeHang(MonotonicTime now) => HasEnded || now - start < Supervisor.StuckAfter
        ? null
        : $"The command of a timer has not returned for {Supervisor.StuckAfter.TotalSeconds} s: {getCommandName()}. Let it do less in one "
            + "step. If it never returns, remove that item with another command, and restart the node";
}
