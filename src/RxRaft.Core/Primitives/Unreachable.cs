namespace RxRaft.Protocol;

/// <summary>Creates the exception for the last arm of a switch over a closed set of types.</summary>
internal static class Unreachable
{
    /// <summary>Creates the exception for a value that the switch does not handle, or that cannot occur there.</summary>
    public static InvariantViolationException Case(object unexpected) =>
        new($"{unexpected.GetType().Name} is not expected here");
}
