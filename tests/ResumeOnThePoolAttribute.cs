using System.Reflection;
using Xunit.v3;

[assembly: RxRaft.TestSupport.ResumeOnThePool]

namespace RxRaft.TestSupport;

/// <summary>Lets each test continue on the thread pool after an <c>await</c>. Every test project compiles this file.</summary>
/// <remarks>
/// Unlike xunit v2, v3 has no synchronization context. A test that awaits a signal from a node's thread would continue on that thread,
/// within the call that gave the signal.
/// </remarks>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class ResumeOnThePoolAttribute : BeforeAfterTestAttribute
{
    public override void Before(MethodInfo methodUnderTest, IXunitTest test) =>
        System.Threading.SynchronizationContext.SetSynchronizationContext(new PoolContext());

    private sealed class PoolContext : System.Threading.SynchronizationContext
    {
        public override void Post(System.Threading.SendOrPostCallback callback, object? state) => base.Post(_ =>
        {
            SetSynchronizationContext(this);        // the pool resets it after each work item
            callback(state);
        }, state: null);
    }
}
