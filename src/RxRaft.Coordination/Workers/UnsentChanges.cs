using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Coordination;

/// <summary>Names the members and partitions of a process about which the cluster has to be told.</summary>
internal sealed record UnsentChanges(ImmutableSortedSet<Guid> Members, ImmutableSortedSet<(Guid Member, int Number)> Partitions)
{
    public static readonly UnsentChanges Empty = new([], []);

    /// <summary>Half of the default <see cref="Limits.MaxCommandBytes"/>, for the members of a report and for its partitions.</summary>
    private const int MaxBytes = 480_000;

    public bool IsEmpty => Members.IsEmpty && Partitions.IsEmpty;

    public UnsentChanges Add(Guid member) => this with { Members = Members.Add(member) };

    public UnsentChanges Add(Guid member, int number) => this with { Partitions = Partitions.Add((member, number)) };

    public UnsentChanges Union(UnsentChanges other) => new(Members.Union(other.Members), Partitions.Union(other.Partitions));

    public UnsentChanges Except(UnsentChanges other) => new(Members.Except(other.Members), Partitions.Except(other.Partitions));

    /// <summary>Returns as many as certainly fit into one command, even if JSON escapes every character.</summary>
    public UnsentChanges TakeBatch(Func<Guid, LocalMember?> find) => new(
        [.. TakeWhileFitting(Members, id => find(id) is { } member ? 150 + 6 * (member.Key.Group.Length + member.Value.Length) : 0)],
        [.. TakeWhileFitting(Partitions, one => find(one.Member) is { } member ? 400 + 6 * member.Key.Group.Length : 0)]);

    private static IEnumerable<T> TakeWhileFitting<T>(IEnumerable<T> items, Func<T, int> getBytes)
    {
        var bytes = 0;
        return items.TakeWhile(item => (bytes += getBytes(item)) <= MaxBytes);
    }
}
