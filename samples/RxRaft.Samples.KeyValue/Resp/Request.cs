using System.Text;

namespace RxRaft.Samples.KeyValue;

/// <summary>A request: the name of a command and its arguments.</summary>
internal sealed class Request
{
    /// <summary>Estimated bytes in memory for each part, besides its content.</summary>
    public const int MemoryPerPart = 64;

    private const int OverheadPerPart = 8;                  // estimated bytes in the log besides the content

    private readonly Bytes[] parts;

    /// <param name="parts">The name, then the arguments.</param>
    public Request(Bytes[] parts)
    {
        this.parts = parts;
        Name = CommandNameCache.GetName(parts[0].Span);
        Size = parts.Length * OverheadPerPart;
        foreach (var part in parts) Size += part.Length;
    }

    /// <summary>The name of the command in upper case.</summary>
    public string Name { get; }

    /// <summary>Approximate size in the log, in bytes.</summary>
    public int Size { get; }

    /// <summary>The arguments without the name.</summary>
    public ReadOnlySpan<Bytes> Arguments => parts.AsSpan(1);

    public int ArgumentCount => parts.Length - 1;

    public Bytes this[int argument] => parts[argument + 1];

    public Key GetKey(int argument) => new(this[argument]);

    /// <summary>The argument in upper case, to compare it with the name of an option.</summary>
    public string GetKeyword(int argument) => Encoding.Latin1.GetString(this[argument].Span).ToUpperInvariant();

    public override string ToString() => string.Join(' ', parts);
}
