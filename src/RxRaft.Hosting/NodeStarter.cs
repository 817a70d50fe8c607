namespace RxRaft.Hosting;

/// <summary>Starts a node, with or without a replicated state machine.</summary>
internal delegate RaftNode NodeStarter(RaftNodeOptions options);

/// <summary>Begins to serve remote clients at the host's node, which has just started. Their connections end with the node.</summary>
internal delegate void ClientServingStarter(RaftHost host);
