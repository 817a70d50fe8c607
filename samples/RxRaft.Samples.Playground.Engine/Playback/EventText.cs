namespace RxRaft.Samples.Playground;

/// <summary>Formats events as text.</summary>
public static class EventText
{
    /// <summary>Returns whether an event is a step without reasons, such as a heartbeat.</summary>
    public static bool IsRoutine(TimelineEvent item) => item.Text is null && item.Reasons.IsEmpty;

    /// <summary>Returns the text and the reasons of an event, one in each line; the input if it has neither.</summary>
    public static string Describe(TimelineEvent item) => IsRoutine(item)
        ? DescribeInput(item)
        : string.Join('\n', item.Reasons.ToArray().Select(reason => reason.ToString()).Prepend(item.Text).OfType<string>());

    /// <summary>Returns the input of a step in one line, or the text of another event.</summary>
    public static string DescribeInput(TimelineEvent item)
    {
        if (item is not { Input: { } input, Node: { } node }) return item.Text ?? "Started";
        if (input is Input.Tick) return "A timer fired";
        if (input is Input.Receive(var from, var message)) return $"From {from}: {Transcript.Describe(message)}";

        var text = ReplayTranscript.Describe(node, input)[node.ToString().Length..].TrimStart();
        return char.ToUpperInvariant(text[0]) + text[1..];
    }

    /// <summary>Returns a time in seconds, to the millisecond.</summary>
    public static string FormatTime(TimeSpan time) => FormattableString.Invariant($"{time.TotalSeconds:0.000} s");
}
