namespace RxRaft.Samples;

/// <summary>The output of --help.</summary>
internal static class HelpText
{
    public const string Text = """
        RxRaft in your terminal: watch Raft elect leaders and replicate a counter, in a simulation or with real processes.

        Usage: dotnet run --project samples/RxRaft.Samples.Console [-- <command> [options]]

        Start here:
          (no command)   Shows a simulated cluster of five nodes, ten times slower than real time. Press keys to propose
                         commands, to isolate or crash nodes, and see how the others react.
                         Without a terminal, for example in a pipe: the same as 'scenario'.

        Commands:
          scenario       Prints a simulation step by step: the cluster elects a leader, replaces it after a network
                         failure, loses its quorum, and regains it.
          cluster        Runs a real cluster on this computer, with one process per node. This process is node 1.
          node           Runs one real node, for a cluster on several computers.
          replay <path>  Replays the journal of a node through the algorithm, and checks that the result is the same.
                         <path> is the directory of --journal, or one file in it.
          lab            Runs the election tests of the MIT 6.824 Raft lab, and compares them with published results.
          -h, --help     Prints this text.

        Keys in a simulation:
          1-5, up, down  Select a node.             i, n  Isolate the node from the network, reconnect it.
          p, P           Propose 1 or 100 commands. l     Isolate the leader.
          c, r           Crash or restart the node. a     Reconnect and restart all nodes.      q  Quit.

        Keys in 'cluster' and 'node':
          1-9, up, down  Select a node.             t     Transfer leadership to the node.
          p, P           Propose 1 or 100 commands. a, x  Add the node to the members of the cluster, or remove it.
          k, r, n        Kill the process of the node, restart it, start a new node. Only in 'cluster'.   q  Quit.

        Options of the simulation, 'scenario' and 'lab':
          --speed <factor>   Simulated time relative to real time, from 0.01 to 10. 1 is real time, with elections after
                             150-300 ms. Default: 0.1 with keys, 1 for 'scenario'. Not for 'lab'.
          --seed <number>    Runs in virtual time, as fast as possible. The same seed gives the same output. Only for
                             'scenario' and 'lab'. Default of 'lab': 1.
          --rounds <number>  Number of rounds of the last test of 'lab'. Default: 10.

        Options of 'cluster' and 'node':
          --data <dir>               Directory for the stored data; created if it is missing. A node that starts again with
                                     the same directory continues where it stopped. 'cluster' uses a subdirectory for each
                                     node: 1, 2 and so on. Required.
          --name <name>              Name of the cluster. Nodes reject nodes and data of other clusters. Default: console.
          --election-ms <min>-<max>  Range of the election timeout in milliseconds, the same for all nodes. The heartbeat
                                     interval is a third of the minimum. Default: 150-300.
          --journal <dir>            Records every step of the node for 'replay', at most 256 MiB. 'cluster' uses a
                                     subdirectory for each node. Default: no journal.

        Options of 'cluster':
          --processes <number>  Number of nodes, from 1 to 9. Default: 3.
          --port <number>       Port of the first node. The others use the next ports. Default: free ports from 7001.

        Options of 'node':
          --id <number>           Number of this node. Required.
          --cluster <list>        Addresses of all nodes: 1=host:port,2=host:port and so on. With a new data directory these
                                  are the first members, so give the same list to all of them. Required.
          --listen <addr>:<port>  Local address, if it differs from the one in --cluster.
          --join                  A new node does not ask to join: it waits until the leader receives 'add' (see below).
                                  Send 'peer' to the other nodes first. --cluster must contain this node too.
          --tls-cert <file>, --tls-key <file>, --tls-ca <file>
                                  PEM files for TLS 1.3: the certificate of this node, its key, and the authority of the
                                  cluster. The certificate needs the alternative name rxraft://<cluster name>/<id>.
          --allow-plaintext       Allows connections without TLS also to other computers.
          --plain                 Prints one line per event instead of the live view.

        Options of 'replay':
          --until <step>|<time>  Stops after a step or a time since the start of the node, such as 1234, 250ms or 1.5s.
          --break-on <reason>    Stops at the first step with this reason, such as ElectionWon, and prints the state of the
                                 node. Exit code 1 if there is no such step.
          --diff <step> <step>   Prints only the differences between the states after two steps. If the node has started
                                 several times, the steps are those after the last start.

        Commands on standard input, without a terminal or with --plain. Each prints its result in a line with '=>':
          propose <number>  Proposes this number of commands. Each adds 1 to the counter.
          count             Reads the counter (linearizable).
          state             Prints the role, term, log and members.
          transfer <id>     Transfers leadership to a node.              Only the leader accepts this.
          add <id>          Adds a node to the members of the cluster.   Only the leader accepts this.
          remove <id>       Removes a member.                            Only the leader accepts this.
          peer <id>=<host>:<port>  Sets the address of a node that is new or has moved.
          quit              Transfers leadership if this node is leader, and stops. So do SIGINT and SIGTERM.

        Exit codes: 0 success; 1 a test, the scenario or a node failed, or a replay differs; 2 invalid arguments.
        """;
}
