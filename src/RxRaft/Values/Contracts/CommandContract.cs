using System.Linq;
using System.Text;
using System.Text.Json;

namespace RxRaft;

/// <summary>Finds the feature levels and the digests of the commands of one type. Thread-safe.</summary>
internal sealed class CommandContract
{
    private readonly ContractType commands;
    private readonly ContractPart command;
    private readonly ulong nameDigest;
    private readonly byte[] start;

    /// <summary>The stored names of the parts in the command that can limit its levels, in UTF-8.</summary>
    private readonly byte[][] names;

    /// <param name="commands">The union of all commands.</param>
    /// <param name="command">The part of that union for this type.</param>
    public CommandContract(ContractType commands, ContractPart command)
    {
        (this.commands, this.command) = (commands, command);
        nameDigest = StableHash.Compute(command.Name);
        start = [.. "{\""u8, .. JsonEncodedText.Encode(command.Name).EncodedUtf8Bytes, .. "\":"u8];
        var parts = command.Type!.FindAllParts().ToList();
        FirstRemoval = parts.Append(command).Where(part => !part.IsMember).Min(part => part.Levels.Removed);

        // JSON has only the end of a name such as $type=card.
        names = [.. parts.Where(part => part.Levels.Added > 1 || (!part.IsMember && part.HighestLevel > 1))
            .Select(part => Encoding.UTF8.GetBytes(part.Name.Split('=')[^1]))];
    }

    /// <summary>The part for the command itself.</summary>
    public ContractPart Command => command;

    /// <summary>The lowest level that removes the command, or a value or type in it; <see cref="int.MaxValue"/> if none does.</summary>
    public int FirstRemoval { get; }

    /// <param name="bytes">The serialized command.</param>
    public CommandLevels FindLevels(ReadOnlySpan<byte> bytes)
    {
        if (!MayContainName(bytes))
            return new(command.Levels.Added, FirstRemoval == int.MaxValue ? null : command)
            {
                Added = command.Levels.Added > 1 ? command : null,
            };

        var data = StoredData.InspectJson(bytes, commands, level: 1);
        return new(data.AddedPart?.Levels.Added ?? 1, data.RemovedPart) { Added = data.AddedPart };
    }

    /// <summary>Computes a digest that is the same for equal commands, also in another process or release.</summary>
    /// <param name="bytes">The command, as this process has serialized it.</param>
    public ulong ComputeDigest(ReadOnlySpan<byte> bytes)
    {
        // The content may be in another format than the JSON with the name around it.
        var data = bytes.StartsWith(start)
            ? StoredData.Inspect(bytes[start.Length..^1], command.Type!, level: 1)
            : StoredData.Inspect(bytes, ContractType.Custom, level: 1);
        return StableHash.Add(nameDigest, data.Digest);
    }

    /// <summary>Saves parsing the JSON of most commands. A name may be hidden by an escape sequence.</summary>
    private bool MayContainName(ReadOnlySpan<byte> bytes)
    {
        foreach (var name in names)
            if (bytes.IndexOf(name) >= 0) return true;
        return names is not [] && bytes.Contains((byte)'\\');
    }
}
