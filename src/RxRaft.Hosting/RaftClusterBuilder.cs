using System.Collections.Generic;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Hosting;

/// <summary>Adds parts to the cluster of an application. Returned by <c>AddRaftClient</c>, and as a subclass by <c>AddRaft</c>.</summary>
public class RaftClusterBuilder
{
    internal RaftClusterBuilder(IServiceCollection services) => Services = services;

    /// <summary>The services of the application.</summary>
    public IServiceCollection Services { get; }

    /// <summary>Returns the connections of the remote client. Null at a node.</summary>
    internal Func<IServiceProvider, RequestSender>? GetSender { get; init; }

    /// <summary>Returns whether the remote client has a <see cref="LocalVoter"/>. Call it after the client was created.</summary>
    internal Func<IServiceProvider, bool> HasLocalVoter { get; init; } = _ => false;

    /// <summary>The further types under which the remote client may be injected. The container disposes of it once for each.</summary>
    internal Type[] ClientAliases { get; init; } = [];

    /// <summary>One function for each part of the remote client. The client names these parts when it connects.</summary>
    internal List<Func<IServiceProvider, RaftPart>> ClientParts { get; } = [];

    /// <summary>For each of those parts, adds it to a <see cref="LocalVoter"/>. Also gets the services of the application.</summary>
    internal List<Action<RaftBuilder, IServiceProvider>> LocalVoterParts { get; } = [];
}
