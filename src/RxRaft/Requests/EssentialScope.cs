using System.Threading;

namespace RxRaft;

/// <summary>Makes the commands of an async flow essential, until it is disposed. See <see cref="ShortageGate"/>.</summary>
/// <remarks>
/// For the handler of an outbox. If it could not record its result, its item would stay, and its work would be repeated.
/// It is ambient because the handler is the application's code, and calls the same client as all other code. It is read where a command
/// enters the library, beside the <see cref="LeaseScope"/>, and is an argument from there on.
/// </remarks>
internal sealed class EssentialScope : IDisposable
{
    private static readonly AsyncLocal<EssentialScope?> Current = new();

    private volatile bool hasEnded;

    public EssentialScope() => Current.Value = this;

    /// <summary>False for a task that has inherited a scope, and has outlasted it.</summary>
    public static bool IsActive => Current.Value is { hasEnded: false };

    public void Dispose() => hasEnded = true;
}
