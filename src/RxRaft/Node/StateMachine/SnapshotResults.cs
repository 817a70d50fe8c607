using System.IO;
using System.Reactive.Linq;

namespace RxRaft;

/// <summary>Converts the result of <see cref="IStorage.SaveSnapshot"/> to an input.</summary>
internal static class SnapshotResults
{
    /// <summary>Returns whether a failure costs only the snapshot. All other failures halt the node.</summary>
    public static bool IsRecoverable(Exception failure) => failure is IOException or SerializationLossException;

    /// <summary>Emits <see cref="Input.SnapshotTaken"/> or <see cref="Input.SnapshotFailed"/>.</summary>
    public static IObservable<Input> ToInput(this IObservable<Snapshot> save) => save.FirstAsync()
        .Select(Input (snapshot) => new Input.SnapshotTaken(snapshot))
        .Catch((Exception failure) => IsRecoverable(failure)
            ? Observable.Return<Input>(new Input.SnapshotFailed(failure is IOException ? failure.Message : FailureText.GetMessage(failure)))
            : Observable.Throw<Input>(failure));
}
