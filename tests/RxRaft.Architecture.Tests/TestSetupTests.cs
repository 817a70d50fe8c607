using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Architecture;

public sealed class TestSetupTests
{
    [Fact]
    public async Task Test_never_continues_on_the_thread_that_signals_it()
    {
        for (var round = 0; round < 2; round++)
        {
            var signal = new TaskCompletionSource();
            var signaller = new Thread(signal.SetResult);
            var waiting = GetThreadAfterAsync(signal.Task);
            signaller.Start();

            Assert.NotSame(signaller, await waiting);
        }

        static async Task<Thread> GetThreadAfterAsync(Task signal)
        {
            await signal;
            return Thread.CurrentThread;
        }
    }
}
