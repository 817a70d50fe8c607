using System.Globalization;
using System.Threading;

namespace RxRaft;

/// <summary>Runs the code of a state machine under the invariant culture, so that all nodes parse and format alike.</summary>
/// <remarks>Setting a culture allocates. So it switches to one prepared <see cref="ExecutionContext"/>, and back.</remarks>
internal readonly ref struct InvariantScope
{
    /// <summary>Commands and migrations run so from this library level. Earlier ones are replayed as they were acknowledged.</summary>
    public const int LibraryLevel = 2;

    private static readonly Lazy<ExecutionContext> Invariant = new(CreateContext);

    /// <summary>Null if the culture was not changed.</summary>
    private readonly ExecutionContext? outer;

    private readonly bool wasFlowSuppressed;

    private InvariantScope(ExecutionContext outer, bool wasFlowSuppressed) =>
        (this.outer, this.wasFlowSuppressed) = (outer, wasFlowSuppressed);

    private static bool IsActive => CultureInfo.CurrentCulture is var culture
        && (culture is OtherCulture || (culture == CultureInfo.InvariantCulture && CultureInfo.CurrentUICulture == culture));

    public static InvariantScope Enter()
    {
        if (IsActive) return default;

        var isFlowSuppressed = ExecutionContext.IsFlowSuppressed();
        if (isFlowSuppressed) ExecutionContext.RestoreFlow();       // otherwise the context cannot be captured
        var scope = new InvariantScope(ExecutionContext.Capture()!, isFlowSuppressed);
        ExecutionContext.Restore(Invariant.Value);
        return scope;
    }

    /// <summary>Enters the scope for an entry of the log.</summary>
    public static InvariantScope EnterAt(int libraryLevel) => libraryLevel >= LibraryLevel ? Enter() : default;

    public void Dispose()
    {
        if (outer is not null) ExecutionContext.Restore(outer);
        if (wasFlowSuppressed) ExecutionContext.SuppressFlow();
    }

    /// <remarks>Only a new thread has a context without the values of some caller.</remarks>
    private static ExecutionContext CreateContext()
    {
        ExecutionContext? context = null;
        var thread = new Thread(() =>
        {
            CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
            CultureInfo.CurrentUICulture = CultureInfo.InvariantCulture;
            context = ExecutionContext.Capture();
        });
        thread.UnsafeStart();
        thread.Join();
        return context!;
    }
}
