using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace RxRaft.DistributedLock;

/// <summary>Maps any text to a name that the cluster can store. All processes must agree, so this must never change.</summary>
internal static class LockNames
{
    private const string HashMark = "#sha256:";
    private const int MaxPrefixLength = 64;

    /// <summary>Returns the name itself if it is valid. Otherwise returns its beginning, for people, and its hash.</summary>
    /// <remarks>A name with the mark of a hash is hashed too. So two names have the same result only if their hashes collide.</remarks>
    public static string Map(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        var isValid = name.Length is > 0 and <= LockTarget.MaxNameLength && GetWellFormedLength(name) == name.Length;
        if (isValid && !name.Contains(HashMark, StringComparison.Ordinal)) return name;

        var prefix = name[..GetWellFormedLength(name.AsSpan(0, Math.Min(name.Length, MaxPrefixLength)))];
        return prefix + HashMark + Convert.ToHexStringLower(SHA256.HashData(GetCodeUnits(name)));
    }

    /// <summary>Counts the characters before the first lone surrogate, which UTF-8 cannot express.</summary>
    private static int GetWellFormedLength(ReadOnlySpan<char> text)
    {
        var length = 0;
        while (Rune.DecodeFromUtf16(text[length..], out _, out var consumed) == OperationStatus.Done) length += consumed;
        return length;
    }

    /// <summary>Unlike an <see cref="Encoding"/>, this keeps lone surrogates apart.</summary>
    private static byte[] GetCodeUnits(string text)
    {
        var bytes = new byte[sizeof(char) * text.Length];
        for (var i = 0; i < text.Length; i++) BinaryPrimitives.WriteUInt16LittleEndian(bytes.AsSpan(sizeof(char) * i), text[i]);
        return bytes;
    }
}
