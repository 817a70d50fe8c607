using System.Linq;

namespace RxRaft.Testing;

/// <summary>The failure of a simulation.</summary>
public sealed record SimulationFailure
{
    internal SimulationFailure(string property, string detail) => (Property, Kind, Detail) = (property, property, detail);

    /// <summary>
    /// The property that did not hold: a safety property of Raft, <see cref="Liveness"/> or <see cref="Linearizability"/>.
    /// </summary>
    public string Property { get; init; }

    /// <summary>A description of the failure.</summary>
    public string Detail { get; init; }

    /// <summary>The property that a cluster makes progress in time when there are no faults.</summary>
    public const string Liveness = "Liveness";

    /// <summary>The property that the results of all clients can be explained by one order of their commands.</summary>
    public const string Linearizability = "Linearizability";

    /// <summary>
    /// The property that the applied commands of a stream (<c>ProposeInOrder</c>) are a prefix of the stream: in order, and each once.
    /// </summary>
    public const string CommandOrder = "Command Order";

    /// <summary>The property that a request ends in time, with an outcome that is true, and is applied at most once.</summary>
    public const string RequestOutcome = "Request Outcome";

    /// <summary>The property that the feature level rises only when all members allow it, and at one index for all nodes.</summary>
    public const string FeatureLevels = "Feature Levels";

    /// <summary>The property that states survive their serializer, and have the same digest on all nodes.</summary>
    public const string StateIntegrity = "State Integrity";

    /// <summary>The property that a command has the same effect and result on every node, and in every process.</summary>
    public const string Determinism = "Determinism";

    /// <summary>The property that <c>ChangedBy</c>, or a filter of the change feed, misses no change that is observed.</summary>
    public const string QueryKeys = "Query Keys";

    /// <summary>
    /// Identifies the kind of failure: two failures of the same kind are treated as the same. It is the property, with more
    /// detail where possible, but does not depend on node ids, times or counts.
    /// </summary>
    public string Kind { get; init; }

    /// <summary>Creates the failure for an exception that ended a simulation.</summary>
    internal static SimulationFailure FromException(Exception failure) => failure switch
    {
        PropertyViolationException violation => FromException(violation),
        LivenessException timeout => new(Liveness, timeout.Message),
        _ => new(failure.GetType().Name, $"{failure}"),
    };

    /// <summary>Creates the failure for a violated property. If it has a cause, the kind is the innermost message without digits.</summary>
    /// <remarks>The outer messages name the node and its input, which change when faults are left out.</remarks>
    internal static SimulationFailure FromException(PropertyViolationException violation) =>
        new(violation.Property, violation.Message)
        {
            Kind = violation.InnerException?.GetBaseException() is { } cause
                ? string.Concat($"{cause.GetType().Name}: {cause.Message}".Where(character => !char.IsAsciiDigit(character)))
                : violation.Property,
        };
}
