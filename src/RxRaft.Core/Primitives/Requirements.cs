using System.Runtime.CompilerServices;

namespace RxRaft.Protocol;

/// <summary>Preconditions and invariants. They are also checked in production: a node with a wrong state must halt.</summary>
internal static class Requirements
{
    /// <summary>Throws if a condition does not hold.</summary>
    /// <param name="condition">The condition that must hold.</param>
    /// <param name="rule">Describes the rule; by default the source text of the condition.</param>
    /// <exception cref="InvariantViolationException">The condition does not hold.</exception>
    public static void Require(
        bool condition, [CallerArgumentExpression(nameof(condition))] string rule = "")
    {
        if (!condition) throw new InvariantViolationException(rule);
    }
}
