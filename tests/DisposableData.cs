using System.Runtime.CompilerServices;

namespace RxRaft.TestSupport;

/// <summary>Lets blank nodes create their cluster themselves, also in child processes. Each program in this folder compiles it.</summary>
/// <remarks>A test of the creation by an operator sets <c>IsDataDisposable</c> to false, or removes the variable for its child.</remarks>
internal static class DisposableData
{
    [ModuleInitializer]
    internal static void Declare() => System.Environment.SetEnvironmentVariable("RXRAFT_DISPOSABLE_DATA", "true");
}
