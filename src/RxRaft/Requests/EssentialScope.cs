using System.Threading;

namespace RxRaft;

/// <summary>Makes the commands of an async flow essential, until it is disposed. See <see cref="ShortageGate"/>.</summary>
/// <remarks>For the handler of an outbox. If it could not record its result, its item would stay, and its work would be repeated.</remarks>
internal sealed class EssentialScope : IDisposable
{
    private static readonly AsyncLocal<EssentialScope?> Current = new();

    private volatile bool hasEnded;

    public EssentialScope() => Current.Value = this;

    /// <summary>False for a task that has inherited a scope, and has outlasted it.</summary>
    public static bool IsActive => Current.Value is { hasEnded: false };

    public void Dispose() => hasEnded = true;
}
