using System.Collections.Generic;
using System.Linq;
using RxRaft.Verification;

namespace RxRaft.Tests;

/// <summary>The verdict of the subcommand <c>deploy</c>.</summary>
public sealed class LedgerAuditTests
{
    [Theory]
    [InlineData("a", 1, 1, 0, 0)]
    [InlineData("ba", 1, 2, 0, 0)]
    [InlineData("aba", 1, 0, 1, 0)]
    [InlineData("abc", 1, 0, 0, 1)]
    [InlineData("ab", 2, 0, 0, 0)]
    public void Audit_finds_each_kind_of_damage_in_one_replica(string ids, long cents, int lost, int duplicated, int unexpected)
    {
        var acknowledged = new Dictionary<string, int> { ["a"] = 0, ["b"] = 1 };
        Booking[] correct = [new("a", 1), new("b", 1)], damaged = [.. ids.Select(id => new Booking($"{id}", cents))];

        var audit = LedgerAudit.Create(acknowledged, correct, damaged);

        Assert.Equal(new(lost, duplicated, unexpected, AreReplicasEqual: false), audit);
        Assert.False(audit.IsClean);
        Assert.True(LedgerAudit.Create(acknowledged, correct, correct).IsClean);
    }
}
