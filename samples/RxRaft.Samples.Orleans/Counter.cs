using Microsoft.Extensions.DependencyInjection;

namespace Counters;

/// <summary>A number that survives the crash of any silo.</summary>
public interface ICounter : IGrainWithStringKey
{
    /// <summary>Adds 1, and returns the stored value and the name of the silo on which the grain runs.</summary>
    Task<(long Value, string Silo)> IncrementAsync();
}

/// <summary>An ordinary grain: it knows nothing of RxRaft.</summary>
public sealed class Counter([PersistentState("value")] IPersistentState<long> value) : Grain, ICounter
{
    /// <inheritdoc/>
    public async Task<(long Value, string Silo)> IncrementAsync()
    {
        value.State++;
        await value.WriteStateAsync();
        return (value.State, ServiceProvider.GetRequiredService<ILocalSiloDetails>().Name);
    }
}
