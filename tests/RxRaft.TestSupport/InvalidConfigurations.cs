using System.Collections.Generic;

namespace RxRaft.TestSupport;

/// <summary>Member lists that are not a valid configuration. Core, wire format and storage report the same problems.</summary>
public static class InvalidConfigurations
{
    /// <summary>Voters, new voters (of a joint configuration), learners, and the expected text.</summary>
    public static IEnumerable<object[]> All =>
    [
        ["1 1", "", "2", "Voters contain S1 twice"],
        ["1", "", "2 3 2", "Learners contain S2 twice"],
        ["", "", "4", "Learners S4 without voters: a cluster needs at least one voter"],
        ["1 2 3", "", "4 3", "S3 is both voter and learner"],
        ["1 2 1", "2", "", "Old voters contain S1 twice"],
        ["1", "2 2", "", "New voters contain S2 twice"],
        ["1", "2", "3 3", "Learners contain S3 twice"],
        ["", "2 3", "", "Old voters none, new voters S2 S3: a joint configuration needs at least one of each"],
        ["1", "2 3", "1 2", "S2 is both voter and learner"],
    ];
}
