using Google.Protobuf;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Configuration;
using Orleans.Runtime;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace RxRaft.Orleans;

/// <summary>Small states of grains, separate for each <see cref="ClusterOptions.ServiceId"/> and each name of a provider.</summary>
/// <remarks>
/// A write whose outcome is unknown throws, and leaves the grain's ETag as it was. If it was applied, the next write is a conflict, and
/// Orleans activates the grain again with the stored state.
/// </remarks>
internal sealed class RaftGrainStorage(
    string name, TableClient tables, IOptions<ClusterOptions> cluster, IOptions<RaftClusteringOptions> options,
    IGrainStorageSerializer serializer, IActivatorProvider activators, OrleansMetrics metrics) : IGrainStorage
{
    public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        // No ConfigureAwait in this class: the state may be changed only on the grain's scheduler.
        var row = await tables.ReadAsync(OrleansQueries.Grain, GetKey(stateName, grainId), cancellationToken);
        grainState.State = row is null ? activators.GetActivator<T>().Create()
            : serializer.Deserialize<T>(new BinaryData(row.Data.Memory))!;
        (grainState.ETag, grainState.RecordExists) = (row?.ETag, row is not null);
    }

    public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        var data = UnsafeByteOperations.UnsafeWrap(serializer.Serialize(grainState.State).ToMemory());
        metrics.RecordGrainState(data.Length);
        if (data.Length > options.Value.MaxGrainStateBytes)
            throw new OrleansException($"The state '{stateName}' of {grainId} has {data.Length} bytes, but MaxGrainStateBytes is "
                + $"{options.Value.MaxGrainStateBytes}: use another storage provider for this grain, or raise the limit");

        (grainState.ETag, grainState.RecordExists) = (await WriteAsync(stateName, grainId, data, grainState.ETag, cancellationToken), true);
    }

    public async Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        await WriteAsync(stateName, grainId, data: null, grainState.ETag, cancellationToken);
        (grainState.State, grainState.ETag, grainState.RecordExists) = (activators.GetActivator<T>().Create(), null, false);
    }

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ReadStateAsync(stateName, grainId, grainState, CancellationToken.None);

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        WriteStateAsync(stateName, grainId, grainState, CancellationToken.None);

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ClearStateAsync(stateName, grainId, grainState, CancellationToken.None);

    private RowKey GetKey(string stateName, GrainId grainId) =>
        grainId.ToKey(cluster.Value.ServiceId, $"{Uri.EscapeDataString(name)}/{stateName}");

    private async Task<string> WriteAsync(string stateName, GrainId grainId, ByteString? data, string? eTag, CancellationToken token) =>
        await tables.WriteAsync(new OrleansCommand.WriteGrain(GetKey(stateName, grainId), data, eTag is "" ? null : eTag), token)
        ?? throw new InconsistentStateException(
            $"The state '{stateName}' of {grainId} has changed since it was read with the ETag '{eTag}': read it again");
}
