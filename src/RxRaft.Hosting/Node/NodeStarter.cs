using System.Collections.Generic;

namespace RxRaft.Hosting;

/// <summary>Starts a node, with or without a replicated state machine.</summary>
internal delegate RaftNode NodeStarter(RaftNodeOptions options);

/// <summary>Begins to answer the requests of operators at the host's node, which has just started.</summary>
internal delegate void OperatorServingStarter(RunningNode running);

/// <summary>Begins to serve remote clients at the host's node, which has just started. Their connections end with the node.</summary>
/// <param name="IsNeeded">Whether the application has parts, or has called <see cref="RaftBuilder.ServeClients"/>.</param>
internal sealed record ClientServingStarter(bool IsNeeded, Action<RaftHost> Start);

/// <summary>The queries of the main state machine. It is a service only after <see cref="RaftBuilder.ServeClients"/>.</summary>
internal sealed record ServedQueries(IEnumerable<RaftQuery> All);
