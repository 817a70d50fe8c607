using System.Runtime.CompilerServices;

namespace RxRaft.Client;

/// <summary>Passes the code after <c>await</c> to a function, which runs it later. Unlike a task, it never continues at once.</summary>
internal readonly struct ThreadSwitch(Action<Action> run) : INotifyCompletion
{
    public bool IsCompleted => false;

    public ThreadSwitch GetAwaiter() => this;

    public void OnCompleted(Action continuation) => run(continuation);

    public void GetResult() { }
}
