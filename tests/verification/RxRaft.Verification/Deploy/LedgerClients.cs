using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>Clients that write and read all the time, and remember what the service has told them.</summary>
/// <remarks>They ignore readiness, so they meet every fault. After a failure they repeat the request at the next node.</remarks>
/// <param name="nodes">They need not run.</param>
/// <param name="requestInterval">Between two bookings of a client, and between two attempts.</param>
/// <param name="maxRetryTime">After which a client gives up.</param>
internal sealed class LedgerClients(IReadOnlyList<ServiceNode> nodes, TimeSpan requestInterval, TimeSpan maxRetryTime)
{
    private const int ClientCount = 6;

    private readonly ConcurrentDictionary<string, int> positions = new();
    private readonly ConcurrentQueue<TimeSpan> answerTimes = new();
    private Task[] clients = [];
    private volatile bool isStopping, isAborted;
    private int starts;

    /// <summary>The position of each acknowledged booking, by its id.</summary>
    public IReadOnlyDictionary<string, int> Acknowledged => positions;

    /// <summary>The longest time from the first attempt of a request to its success.</summary>
    public TimeSpan SlowestAnswer => answerTimes.Max();

    /// <summary>The most bookings that the clients can make in a second.</summary>
    public int BookingsPerSecond => (int)(ClientCount / requestInterval.TotalSeconds);

    /// <summary>Starts the clients, also after <see cref="StopAsync"/>.</summary>
    public void Start()
    {
        isStopping = false;
        starts++;
        clients = [.. Enumerable.Range(0, ClientCount).Select(RunClientAsync)];
    }

    /// <exception cref="DeployException">A client has got a wrong answer, or none.</exception>
    public void ThrowIfFailed() => clients.FirstOrDefault(client => client.IsFaulted)?.GetAwaiter().GetResult();

    /// <summary>Lets each client finish its request, so that no outcome stays unknown.</summary>
    public Task StopAsync()
    {
        isStopping = true;
        return Task.WhenAll(clients);
    }

    /// <summary>Ends the clients without waiting for their requests.</summary>
    public void Abort() => isStopping = isAborted = true;

    /// <summary>Books one euro, and checks that a repeated request gets the result of the first.</summary>
    public async Task<int> BookAsync(string type, string id, int firstNode = 0)
    {
        var position = await RequestAsync(firstNode, node => node.BookAsync(type, id, euros: 1));
        return positions.GetOrAdd(id, position) == position
            ? position
            : throw new DeployException($"{id} was booked twice: at {positions[id]} and at {position}");
    }

    private async Task RunClientAsync(int client)
    {
        using var timer = new PeriodicTimer(requestInterval);
        for (var number = 1; !isStopping && await timer.WaitForNextTickAsync(); number++)
        {
            var id = $"{starts}-{client}-{number}";
            var position = await BookAsync("deposit", id, client);
            if (client >= nodes.Count || number % 5 != 0) continue;     // half of the clients stay with one node while it works

            if (await RequestAsync(client + 1, node => node.SendAsync("/count")) <= position)
                throw new DeployException($"A read has missed {id}, which had been acknowledged before");
            await BookAsync("deposit", id, client + 2);                 // as if the answer had been lost
        }
    }

    private async Task<int> RequestAsync(int firstNode, Func<ServiceNode, Task<ServiceAnswer>> send)
    {
        var watch = Stopwatch.StartNew();
        using var timer = new PeriodicTimer(requestInterval);
        for (var next = firstNode; ; next++)
        {
            var node = nodes[next % nodes.Count];
            var answer = await send(node);
            if (answer.Status == 200)
            {
                answerTimes.Enqueue(watch.Elapsed);
                return int.Parse(answer.Text, CultureInfo.InvariantCulture);
            }

            if (answer.Status is not (0 or 503) || isAborted || watch.Elapsed > maxRetryTime)
                throw new DeployException($"A client gave up after {watch.Elapsed.TotalSeconds:0.0} s, at {node}: {answer}");
            await timer.WaitForNextTickAsync();
        }
    }
}
