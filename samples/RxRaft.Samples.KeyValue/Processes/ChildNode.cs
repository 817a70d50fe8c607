using System.Net;
using RxRaft.Samples.Launcher;

namespace RxRaft.Samples.KeyValue;

/// <summary>A node that runs in a child process. It stops when its standard input ends, so also when this process is killed.</summary>
/// <param name="ClientEndPoint">Where the node listens for clients.</param>
internal sealed record ChildNode(NodeId NodeId, IPEndPoint ClientEndPoint, ChildProcess Process);
