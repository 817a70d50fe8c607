namespace RxRaft.Testing;

/// <summary>The test or the process that has started a piece of asynchronous code. It flows with that code to every thread.</summary>
/// <remarks>It gives no <see cref="Turn"/>: it shows when code of a process runs without one.</remarks>
/// <param name="Executor">The simulation.</param>
internal closed record CodeOrigin(CooperativeExecutor Executor)
{
    private static readonly AsyncLocal<CodeOrigin?> Flowing = new(OnChanged);

    /// <summary>The origin of the calling code; null outside all simulations, and where the execution context does not flow.</summary>
    public static CodeOrigin? Current
    {
        get => Flowing.Value;
        set => Flowing.Value = value;
    }

    private static void OnChanged(AsyncLocalValueChangedArgs<CodeOrigin?> change)
    {
        if (!change.ThreadContextChanged || change.CurrentValue is not { } resumed) return;

        if (resumed is OfProcess code && !resumed.Executor.HasEnded) resumed.Executor.OnResumed(code.Work, change.PreviousValue);
        else PoolWorkItem.CurrentOfTest?.Ignore();
    }

    public sealed record OfTest(CooperativeExecutor Executor) : CodeOrigin(Executor);

    public sealed record OfProcess(VirtualProcess Process) : CodeOrigin(Process.Executor)
    {
        public TrackedWork Work { get; init; } = Process.HostedServices;
    }
}
