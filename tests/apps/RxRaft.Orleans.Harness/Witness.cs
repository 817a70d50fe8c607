namespace RxRaft.Orleans.Harness;

/// <summary>Shows which activation answers, and whether its reminder fires.</summary>
public interface IWitness : IGrainWithIntegerKey
{
    Task<Guid> GetActivationAsync();

    Task StartReminderAsync();

    Task<DateTime> GetLastReminderAsync();
}

public sealed class Witness : Grain, IWitness, IRemindable
{
    public const int Count = 20;

    private readonly Guid activation = Guid.NewGuid();
    private DateTime lastReminder;

    public static IEnumerable<IWitness> GetAll(IGrainFactory grains) =>
        Enumerable.Range(0, Count).Select(key => grains.GetGrain<IWitness>(key));

    public Task<Guid> GetActivationAsync() => Task.FromResult(activation);

    public Task StartReminderAsync() => this.RegisterOrUpdateReminder("tick", TimeSpan.Zero, TimeSpan.FromSeconds(1));

    public Task<DateTime> GetLastReminderAsync() => Task.FromResult(lastReminder);

    public Task ReceiveReminder(string reminderName, TickStatus status) => Task.FromResult(lastReminder = DateTime.UtcNow);
}
