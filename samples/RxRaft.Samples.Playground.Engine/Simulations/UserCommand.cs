namespace RxRaft.Samples.Playground;

/// <summary>The commands of the golden files that a user, and so a link, may give. None of them can cause much work.</summary>
internal static class UserCommand
{
    private const int MaxWords = 9;
    private const int MaxWordLength = 16;

    private static readonly string[] Names =
    [
        "put", "get", "start", "crash", "pause", "resume", "isolate", "reconnect", "cut", "restore", "connect-only", "heal",
        "transfer-leadership", "change-members", "pause-apply", "resume-apply",
    ];

    /// <summary>Returns the name and the arguments of a command. They are safe in a link and in a message.</summary>
    /// <exception cref="GoldenException">The command is not allowed.</exception>
    public static string[] Split(string command)
    {
        var words = command.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var problem = words.Length == 0 || !Names.Contains(words[0]) ? $"a command begins with one of {string.Join(", ", Names)}"
            : words.Length > MaxWords ? $"a command has at most {MaxWords - 1} arguments"
            : !words.Skip(1).All(IsWord) ? $"an argument consists of 1 to {MaxWordLength} letters or digits"
            : null;
        return problem is null ? words : throw new GoldenException("command", problem);
    }

    /// <summary>Returns the node at which a valid command happens, if it is a single one, and the text of its event.</summary>
    public static (string? Node, string Text) Describe(string[] words) => words switch
    {
        ["start", var node] => (node, "Started"),
        ["crash", var node] => (node, "Crashed"),
        ["pause", var node] => (node, "Paused"),
        ["resume", var node] => (node, "Resumed"),
        ["pause-apply", var node] => (node, "State machine paused"),
        ["resume-apply", var node] => (node, "State machine resumed"),
        ["isolate", var node] => (node, "Isolated from all other nodes"),
        ["reconnect", var node] => (node, "Reconnected"),
        ["start"] => (null, "All nodes started"),
        ["start", .. var nodes] => (null, $"{Join(nodes)} started"),
        ["cut", var from, var to] => (null, $"Link from {from} to {to} cut"),
        ["restore", var from, var to] => (null, $"Link from {from} to {to} restored"),
        ["connect-only", _] => (null, "All links cut"),
        ["connect-only", var node, .. var others] => (null, $"All links cut, except between {node} and {Join(others)}"),
        ["heal"] => (null, "All links restored"),
        ["transfer-leadership", var node, var target] => (node, $"Request: transfer leadership to {target}"),
        ["change-members", var node, .. var voters] => (node, $"Request: change members to {(voters is [] ? "none" : Join(voters))}"),
        ["put" or "get", var node, .. var arguments] => (node, $"Request: {words[0]} {Join(arguments)}"),
        _ => (null, $"Command: {Join(words)}"),
    };

    private static bool IsWord(string word) => word.Length <= MaxWordLength && word.All(char.IsAsciiLetterOrDigit);

    private static string Join(string[] words) => string.Join(' ', words);
}
