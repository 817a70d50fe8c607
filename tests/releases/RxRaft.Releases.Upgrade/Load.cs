using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace RxRaft.Releases.Upgrade;

/// <summary>Asks every node and every client for all operations in turn, and records what they acknowledge.</summary>
internal sealed class Load(Deployment deployment)
{
    /// <summary>Leaves the processor to the nodes that start.</summary>
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(150);

    private static readonly Operation[] Operations = Enum.GetValues<Operation>();

    /// <summary>The number of the latest request that was acknowledged.</summary>
    private readonly ConcurrentDictionary<(Service, Operation), long> latestSuccesses = [];

    private readonly ConcurrentDictionary<Service, string> latestFailures = [];
    private Acknowledgements acknowledged = new();
    private Task running = Task.CompletedTask;
    private long requestCount;
    private volatile bool isStopping;

    public Acknowledgements Acknowledged => Volatile.Read(ref acknowledged);

    public void Start() => running = Task.WhenAll(deployment.Services.Select(RunAsync));

    /// <summary>Waits for the running operations. The outcome of every ticket is then known.</summary>
    public Task StopAsync()
    {
        isStopping = true;
        return deployment.WaitUntilAsync(() => running.IsCompleted, () => "the load ends");
    }

    /// <summary>Waits until each started service has acknowledged each operation, for a request that is sent after this call.</summary>
    public Task WaitForRoundAsync()
    {
        var earlier = Interlocked.Read(ref requestCount);
        var missing =
            from service in deployment.Services
            where service.IsStarted
            from operation in Operations.Where(operation => latestSuccesses.GetValueOrDefault((service, operation)) <= earlier).Take(1)
            select $"\n  {service} acknowledges {operation}. Its last failure: {latestFailures.GetValueOrDefault(service)}";
        return deployment.WaitUntilAsync(() => !missing.Any(), () => string.Concat(missing));
    }

    private async Task RunAsync(Service service)
    {
        using var timer = new PeriodicTimer(Pace);
        try
        {
            for (var turn = 0; !isStopping; turn++)
            {
                await timer.WaitForNextTickAsync();
                if (service.IsStarted) await RequestAsync(service, Operations[turn % Operations.Length], timer);
            }
        }
        catch (Exception fault)
        {
            deployment.AddFault(fault);
        }
    }

    private async Task RequestAsync(Service service, Operation operation, PeriodicTimer timer)
    {
        var number = Interlocked.Increment(ref requestCount);
        var key = $"{operation}-{number}";
        var answer = await service.SendAsync($"{operation}", key);
        if (answer.IsAcknowledged) latestSuccesses[(service, operation)] = number;
        else latestFailures[service] = $"{operation}: {answer.Text}";

        if (operation == Operation.Ticket) answer = await RepeatElsewhereAsync(service, key, answer, timer);
        if (answer.IsAcknowledged) ImmutableInterlocked.Update(ref acknowledged, known => known.Add(operation, key, answer));
    }

    /// <summary>Repeats a keyed command until another service acknowledges it. Its result must stay the same.</summary>
    private async Task<Answer> RepeatElsewhereAsync(Service first, string key, Answer firstAnswer, PeriodicTimer timer)
    {
        while (true)
        {
            var other = deployment.Services.Where(service => service != first).Shuffle().First();
            var answer = await other.SendAsync($"{Operation.Ticket}", key);
            if (answer.IsAcknowledged && firstAnswer.IsAcknowledged && answer != firstAnswer)
                throw new CheckException($"The key {key} has the result {firstAnswer.Text} at {first}, but {answer.Text} at {other}");
            if (answer.IsAcknowledged) return answer;

            await timer.WaitForNextTickAsync();
        }
    }
}
