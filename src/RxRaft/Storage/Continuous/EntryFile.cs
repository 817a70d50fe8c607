using System.Collections.Generic;
using System.Globalization;
using System.IO;

namespace RxRaft.Storage;

/// <summary>A file of <see cref="EntryBlock"/>s. Each was durable before the next one was written, so only the last can be torn.</summary>
/// <param name="Number">Orders the files of a chain.</param>
/// <param name="After">The index before its first entry.</param>
internal sealed record EntryFile(string Path, int Number, LogIndex After)
{
    private const string Extension = ".entries";

    public static EntryFile Create(string directory, int number, LogIndex after) =>
        new(System.IO.Path.Combine(directory, TextFormat.Invariant($"{number:D6}-{after.Value}{Extension}")), number, after);

    /// <returns>Null for any other file.</returns>
    public static EntryFile? Parse(string path) =>
        path.EndsWith(Extension, StringComparison.Ordinal)
        && System.IO.Path.GetFileNameWithoutExtension(path).Split('-') is [var first, var second]
        && int.TryParse(first, NumberStyles.None, provider: null, out var number)
        && ulong.TryParse(second, NumberStyles.None, provider: null, out var after)
            ? new(path, number, new(after))
            : null;

    /// <summary>Reads the blocks up to the first that is not intact. The file may be growing.</summary>
    /// <param name="reportsDamage">Whether to throw if that block is not the last one.</param>
    /// <exception cref="InvalidBackupException">The file is damaged.</exception>
    public IEnumerable<EntryBlock> Read(bool reportsDamage)
    {
        using var file = new FileStream(Path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, 1 << 16);
        var (length, offset) = (file.Length, 0L);
        while (length - offset >= EntryBlock.HeaderLength)
        {
            var header = file.ReadRange(offset, EntryBlock.HeaderLength);
            var bodyLength = EntryBlock.FindBodyLength(header);
            var end = offset + EntryBlock.HeaderLength + bodyLength;
            if (end > length) yield break;

            var block = bodyLength is { } count ? EntryBlock.TryDecode(header, file.ReadRange(file.Position, count)) : null;
            if (block is null && reportsDamage && HasHeader(file, from: end ?? offset + 1, length))
                throw new InvalidBackupException(Path, $"is damaged at byte {offset}: rxraft verify shows what can be restored");
            if (block is null) yield break;

            offset = end!.Value;
            yield return block;
        }
    }

    private static bool HasHeader(Stream file, long from, long length)
    {
        ReadOnlyMemory<byte> rest = file.ReadRange(from, int.CreateSaturating(length - from));
        for (; rest.Span.IndexOf(EntryBlock.Magic) is >= 0 and var start; rest = rest[(start + 1)..])
            if (EntryBlock.FindBodyLength(rest[start..]) is not null) return true;
        return false;
    }
}
