using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using System.Text;

namespace RxRaft;

/// <summary>How the parts of a <see cref="ContractType"/> appear in JSON.</summary>
internal enum ContractForm
{
    /// <summary>A value without parts, or one for which the application's converter or serializer hides the parts.</summary>
    Scalar,

    /// <summary>An object. Its parts are its members and its derived types.</summary>
    Object,

    /// <summary>An object whose only member names one of its parts.</summary>
    Cases,

    /// <summary>The name of one part, or of several flags.</summary>
    Enum,

    /// <summary>An array whose order matters. Its only part is the item.</summary>
    List,

    /// <summary>An array in any order. Its only part is the item.</summary>
    Set,

    /// <summary>An object, or an array of pairs. Its parts are the key and the value.</summary>
    Map,

    /// <summary>Null, or its only part.</summary>
    Nullable,
}

/// <summary>A member, an item, a derived type, a command or a value of an enum.</summary>
/// <param name="Name">Its stored name.</param>
/// <param name="Type">The type of its content; null for a value of an enum.</param>
internal sealed record ContractPart(string Name, ContractType? Type)
{
    private readonly ConcurrentDictionary<int, ulong> defaultDigests = new(concurrencyLevel: 1, capacity: 1);

    /// <summary>Its name in the program, such as <c>Order.Total</c>. It is used only in messages.</summary>
    public string Source { get; init; } = Name;

    public FeatureLevelAttribute Levels { get; init; } = FeatureLevelAttribute.Always;

    /// <summary>The value at which a member is not written; null if it is always written.</summary>
    public string? Default { get; init; }

    /// <summary>Whether it is a member of an object. A reader can skip an unknown member, but no other kind of part.</summary>
    public bool IsMember { get; init; }

    /// <summary>The highest level that its attribute names.</summary>
    public int HighestLevel => Levels.Removed == FeatureLevelAttribute.Never ? Levels.Added : Levels.Removed;

    /// <summary>The C# names of the items of the tuples in a member, with commas between them; null if it has none.</summary>
    /// <remarks>Tuples are stored by position. So these names may change, but must not change places.</remarks>
    public string? TupleNames { get; init; }

    public bool ExistsAt(int level) => Levels.Added <= level && level < Levels.Removed;

    /// <summary>Returns <see cref="Default"/> for a contract. An object or array gives the digest of its stored data.</summary>
    public string? GetDefault(int level) => Default is ['{' or '[', _, _, ..]
        ? TextFormat.Invariant($"the value {(uint)InspectDefault(level).Digest:x8}")
        : Default;

    /// <summary>Returns a value or type in the default that is removed before this member; null if there is none.</summary>
    public ContractPart? FindRemovedDefault() => Default is ['"' or '{' or '[', ..]
        && InspectDefault(level: 1).RemovedPart is { } removed && removed.Levels.Removed < Levels.Removed ? removed : null;

    /// <summary>Returns its name and its default.</summary>
    public string GetKey(int level) => Default is null ? Name : $"{Name} = {GetDefault(level)}";

    /// <summary>Returns the digest of <see cref="Default"/> at a level, if removed members can make another value equal to it.</summary>
    public ulong? FindDefaultDigest(int level) => Default is ['{' or '[', ..] && Type!.HighestLevel > 1
        ? defaultDigests.GetOrAdd(level, static (level, part) => part.InspectDefault(level).Digest, this)
        : null;

    private StoredData InspectDefault(int level) => StoredData.Inspect(Encoding.UTF8.GetBytes(Default!), Type!, level);
}

/// <summary>The stored structure of a type at all feature levels. It does not depend on the C# names of the application's types.</summary>
/// <param name="kind">A name such as <c>object</c>, <c>list</c> or <c>Int32</c>. Types of different kinds are stored differently.</param>
/// <remarks>A type can contain itself. Thread-safe, once all types that it contains have their parts.</remarks>
internal sealed class ContractType(ContractForm form, string kind)
{
    /// <summary>The type of any value that a converter or serializer of the application writes.</summary>
    public static readonly ContractType Custom = new(ContractForm.Scalar, "custom");

    /// <summary>The depth of nesting that a hash covers. It is limited, because a recursive type is an infinite tree.</summary>
    private const int HashDepth = 64;

    private readonly ConcurrentDictionary<(int Level, int Depth), ulong> hashes = new();
    private int highestLevel;

    public ContractForm Form => form;

    public string Kind => kind;

    /// <summary>The parts, sorted by name so that the order of the declarations does not matter.</summary>
    public IReadOnlyList<ContractPart> Parts { get; set => field = [.. value.OrderBy(part => part.Name, StringComparer.Ordinal)]; } = [];

    /// <summary>The member that names a derived type; null if there is none. Such a type's part is named like <c>$type=card</c>.</summary>
    public string? Discriminator { get; init; }

    public ulong? DiscriminatorHash => Discriminator is null ? null : HashName(Discriminator);

    /// <summary>The level from which it has derived types; null if it has none.</summary>
    public int? FirstDerivedLevel =>
        Discriminator is null ? null : Parts.Where(part => !part.IsMember).Min(part => (int?)part.Levels.Added);

    /// <summary>The names of the two members of <see cref="Pair"/>.</summary>
    public (string Key, string Value) PairNames { get; init; }

    /// <summary>The C# type of an object, of an enum, or of a value with the application's converter; otherwise null.</summary>
    public Type? Declaration { get; init; }

    /// <summary>The highest level that it or any type in it declares.</summary>
    public int HighestLevel => highestLevel > 0
        ? highestLevel
        : highestLevel = FindAllParts().Select(part => part.HighestLevel).Append(1).Max();

    /// <summary>The form of an entry of a map that is written as an array: see <see cref="JsonPair{TKey, TValue}"/>.</summary>
    public ContractType Pair => field ??=
        new(ContractForm.Object, "object") { Parts = [new(PairNames.Key, Parts[0].Type), new(PairNames.Value, Parts[1].Type)] };

    private Dictionary<ulong, ContractPart> ByNameHash =>
        field ??= Parts.DistinctBy(part => part.Name).ToDictionary(part => HashName(part.Name));

    public IEnumerable<ContractPart> GetParts(int level) => Parts.Where(part => part.ExistsAt(level));

    public ContractPart? Find(string name) => Find(HashName(name));

    /// <param name="nameHash">The hash of the name in UTF-8.</param>
    public ContractPart? Find(ulong nameHash) => ByNameHash.GetValueOrDefault(nameHash);

    /// <summary>Returns its parts and those of all types in it, each once.</summary>
    /// <param name="maxLevel">Parts that are added above this level are left out, with their content.</param>
    public IEnumerable<ContractPart> FindAllParts(int maxLevel = int.MaxValue)
    {
        var seen = new System.Collections.Generic.HashSet<ContractType> { this };
        var waiting = new Queue<ContractType>([this]);
        while (waiting.TryDequeue(out var type))
        {
            foreach (var part in type.Parts.Where(part => part.Levels.Added <= maxLevel))
            {
                yield return part;
                if (part.Type is { } content && seen.Add(content)) waiting.Enqueue(content);
            }
        }
    }

    /// <summary>Returns a hash of all parts that exist at a level.</summary>
    /// <remarks>Two C# types with the same structure give the same hash as one type that is used twice.</remarks>
    public ulong GetHash(int level) => GetHash(level, HashDepth);

    private static ulong HashName(string name) => StableHash.Compute(Encoding.UTF8.GetBytes(name));

    private ulong GetHash(int level, int depth) => depth == 0 || Parts is [] ? StableHash.Compute(Kind) : hashes.GetOrAdd(
        (level, depth),
        _ => GetParts(level).Aggregate(StableHash.Compute(Kind), (hash, part) =>
            StableHash.Add(StableHash.Add(hash, StableHash.Compute(part.GetKey(level))), part.Type?.GetHash(level, depth - 1) ?? 0)));
}
