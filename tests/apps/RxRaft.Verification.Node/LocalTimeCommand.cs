using System.Collections.Generic;
using System.Linq;
using System.Text;
using System.Text.Json;

namespace RxRaft.Verification;

/// <summary>Writes and reads a local time in the zone of this process, so that tests can compare zones.</summary>
internal static class LocalTimeCommand
{
    private static readonly ISerializer<Dictionary<DateTime, DateTime>> Serializer =
        new SystemTextJsonSerializer<Dictionary<DateTime, DateTime>>().ForMessages();

    public static Cli.Command Create()
    {
        var message = new Cli.Argument<string?>("message") { Description = "In Base64.", Arity = Cli.ArgumentArity.ZeroOrOne };
        var command = new Cli.Command("local-time", "Prints a message with local midnight of 1 March, or reads one.") { message };
        command.SetAction(input => Console.WriteLine(input.GetValue(message) is { } text ? Read(Convert.FromBase64String(text)) : Write()));
        return command;
    }

    private static string Write()
    {
        var midnight = new DateTime(2027, 3, 1, 0, 0, 0, DateTimeKind.Local);
        return Convert.ToBase64String(Serializer.ToBytes(new() { [midnight] = midnight }).Span);
    }

    /// <returns>One line for the log, one for a request, and one for a reader of plain JSON.</returns>
    private static string Read(byte[] bytes) => string.Join(
        '\n', Read(bytes, ValueSource.Storage), Read(bytes, ValueSource.Request), Encoding.UTF8.GetString(Serializer.ToPlain(bytes).Span));

    private static string Read(byte[] bytes, ValueSource source)
    {
        try
        {
            var (key, value) = Serializer.Read(bytes, source).Single();
            return $"{key:s} {key.Kind}, {value:s} {value.Kind}";
        }
        catch (JsonException failure)
        {
            return failure.Message;
        }
    }
}
