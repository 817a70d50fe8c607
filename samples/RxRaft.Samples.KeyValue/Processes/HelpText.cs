namespace RxRaft.Samples.KeyValue;

/// <summary>The output of --help.</summary>
internal static class HelpText
{
    public const string Text = """
        RxRaft key-value store: linearizable, replicated and durable, for Redis clients.

        Usage: dotnet run --project samples/RxRaft.Samples.KeyValue [-- <command> [options]]

        Commands:
          (none)   Starts a cluster of three nodes on this host, each in its own process. Prints their process ids,
                   and 'ready' when all have a leader. Ctrl-C stops all. With --id and --cluster: starts one node.
          probe <host>:<port>
                   Checks whether a node answers, and prints its state. With --ready, the node must also be able to serve.

        Options:
          --data <dir>              Cluster: the nodes use its subdirectories 1, 2 and 3. Default: ./kv-data.
                                    One node: its data directory. Required.
          --password <text>         Password that clients must send by AUTH. Without one, only clients on this host can
                                    connect. The environment variable RXRAFT_KV_PASSWORD does the same, and hides it
                                    from the list of processes.
          --timeout <ms>            How long a request waits for a leader, and for its result. Default: 5000.
          --client-memory <MiB>     Limit for the unread replies and half-sent requests of all clients of a node.
                                    Above it, the clients that have stalled longest are disconnected. Default: 128.
          --election-ms <min>-<max> Election timeout; its minimum is four to six heartbeat intervals. Must be the same
                                    at every node. Default: 1000-2000.
          --lease-reads             The leader reads without a round to a quorum. This relies on clocks that run at
                                    the same rate.
          --log <level>             Writes a log to standard error: trace, debug, information, warning, error or
                                    critical. Default: no log.
          --name <name>             Name of the cluster. Nodes and data of other clusters are rejected. Default: kv.
          -h, --help                Prints this text.

        Options of a cluster:
          --port <number>           Port of the first node for clients; the others use the next ones. Default: 6380.
          --raft-port <number>      Port of the first node for other nodes. Default: --port plus 10000.

        Options of one node:
          --id <number>             Id of the node. Required, or:
          --id-from-host-name       Id from the number at the end of the host name, plus 1: kv-0 is node 1.
          --cluster <list>          Addresses of the nodes for each other: 1=host:port,2=host:port,... On new disks
                                    these are the first members, and every node must have the same list. Required.
          --clients <list>          Addresses of the nodes for clients, in the same form. Required.
          --listen <addr>:<port>, --listen-clients <addr>:<port>
                                    Where this node listens, if not at its address in the lists.
          --join                    With a new disk, the node creates no cluster, and waits for RAFT ADD.
          --tls-cert <file>, --tls-key <file>, --tls-ca <file>
                                    TLS 1.3 between the nodes, with PEM files: the certificate of the node, which
                                    contains the name rxraft://<name>/<id>, its private key, and the authority.
          --allow-plaintext         Allows nodes to connect without TLS on addresses other than loopback.

        To change the members, send to any node: RAFT MEMBERS, RAFT ADD <id> [<host>:<port>], RAFT REMOVE <id> or
        RAFT TRANSFER [<id>]. With a password, changes need the user 'operator', whose password is in the environment
        variable RXRAFT_KV_OPERATOR_PASSWORD.

        Exit codes: 0 success, 1 a node failed or does not answer, 2 invalid arguments.
        """;
}
