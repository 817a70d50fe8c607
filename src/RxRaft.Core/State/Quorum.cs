namespace RxRaft.Protocol;

/// <summary>Majorities of one set of voters.</summary>
internal static class Quorum
{
    /// <summary>Returns the size of the smallest majority. Any two majorities have at least one voter in common.</summary>
    public static int Majority(int voters) => voters / 2 + 1;

    /// <summary>Counts the votes of one set of voters.</summary>
    /// <param name="voters">The voters.</param>
    /// <param name="votes">For each node that has answered, whether it granted its vote. It may contain other nodes.</param>
    public static VoteResult CountVotes(NodeIds voters, Map<Ascending<NodeId>, NodeId, bool> votes)
    {
        var granted = 0;
        var rejected = 0;
        foreach (var (node, isGranted) in votes)
        {
            if (!voters.Contains(node)) continue;
            if (isGranted) granted++; else rejected++;
        }

        var majority = Majority(voters.Count);
        return granted >= majority ? VoteResult.Won
             : voters.Count - rejected < majority ? VoteResult.Lost
             : VoteResult.Pending;
    }

    /// <summary>Returns the result of an election that needs both majorities of a joint configuration.</summary>
    public static VoteResult Combine(VoteResult first, VoteResult second) => (first, second) switch
    {
        (VoteResult.Won, VoteResult.Won) => VoteResult.Won,
        (VoteResult.Lost, _) or (_, VoteResult.Lost) => VoteResult.Lost,
        _ => VoteResult.Pending,
    };

    /// <summary>Returns the largest value that a majority of the voters has reached.</summary>
    public static T GetQuorumValue<TArgument, T>(
        NodeIds voters, Func<NodeId, TArgument, T> getValue, TArgument argument)
        where T : struct, IComparable<T>
    {
        var (values, count) = (new T[voters.Count], 0);
        foreach (var voter in voters) values[count++] = getValue(voter, argument);
        values.AsSpan().Sort();
        return values[^Majority(values.Length)];
    }

    /// <summary>Returns the lower of two values.</summary>
    public static T Min<T>(T first, T second) where T : struct, IComparable<T> => first.CompareTo(second) <= 0 ? first : second;
}
