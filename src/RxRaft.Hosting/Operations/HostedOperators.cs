using System.Collections.Generic;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace RxRaft.Hosting;

/// <summary>Answers the requests of operators at the node of a host, also those that other nodes pass on.</summary>
internal sealed class HostedOperators(
    IOptions<RaftOptions> options, NodeHistory history, INodeEnvironment environment, IEnumerable<NodeDrain> drains,
    ILoggerFactory loggerFactory)
{
    private volatile OperatorRequestHandler? handler;

    public bool HasStarted => handler is not null;

    /// <exception cref="RaftRequestException">The node has not started.</exception>
    public OperatorRequestHandler Handler =>
        handler ?? throw new RaftRequestException(RequestFailure.Unavailable, "The node has not started: try again");

    public void Start(RunningNode running)
    {
        var logger = loggerFactory.CreateExceptionSafeLogger(LogMessages.HostingCategory);
        handler = new(running.Node, new(running, options.Value, history, environment.Time), drains, environment.Time, logger);
        running.Resources.Peers.Serve(handler.ReplyAsync);
    }
}
