namespace RxRaft;

/// <summary>The sources of a node's inputs.</summary>
/// <param name="Local">Inputs from the node's own storage, timer and state machine, and the proposals and reads of its clients.</param>
/// <param name="Messages">Messages from other nodes, in groups that arrived together.</param>
/// <param name="OperatorRequests">Requests of operators at this node, such as a change of membership.</param>
internal sealed record InputSources(
    Seq<IObservable<Input>> Local, IObservable<Seq<Input.Receive>> Messages, IObservable<Input> OperatorRequests);
