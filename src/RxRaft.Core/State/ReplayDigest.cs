using System.Collections.Generic;

namespace RxRaft.Protocol;

/// <summary>What a node has computed from its log. After a restart, the replay of that log must arrive at the same states.</summary>
/// <param name="LastApplied">The entry after which the states were read.</param>
/// <param name="Parts">One digest for each active state machine.</param>
[Experimental("RXRAFT001")]
public sealed record ReplayDigest(LogPosition LastApplied, Seq<PartDigest> Parts);

/// <summary>The digest of one state, in a form that another release of the program can compute again.</summary>
/// <param name="Part">The name of the state machine.</param>
/// <param name="Declarations">Hashes of the members and types that the digest covers, in ascending order.</param>
/// <param name="Value">A digest of the data.</param>
[Experimental("RXRAFT001")]
public sealed record PartDigest(string Part, IReadOnlyList<int> Declarations, ulong Value);
