using System.IO;

namespace RxRaft.TestSupport;

/// <summary>Captures what the process writes to standard error. Only one test class of a project may use it.</summary>
public sealed class StandardError : IDisposable
{
    private readonly TextWriter original = Console.Error;
    private readonly StringWriter text = new();
    private readonly TextWriter synchronized;

    public StandardError()
    {
        synchronized = TextWriter.Synchronized(text);
        Console.SetError(synchronized);
    }

    /// <summary>Whether the output so far contains a text. Other tests may write, too.</summary>
    public bool Contains(string expected)
    {
        lock (synchronized) return text.ToString().Contains(expected, StringComparison.Ordinal);      // its own methods take this lock
    }

    public void Dispose() => Console.SetError(original);
}
