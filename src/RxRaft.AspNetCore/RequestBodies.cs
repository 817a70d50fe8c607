using System.Collections.Generic;
using System.Text.Json.Serialization;

namespace RxRaft.AspNetCore;

/// <summary>The optional body of <c>PUT /raft/members/{id}</c>.</summary>
/// <param name="Address">The node's Raft address as host:port; null if the leader knows it.</param>
/// <param name="IsVoter">False for a learner, which receives the log but counts in no quorum.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record AddMemberRequest(string? Address = null, bool IsVoter = true);

/// <summary>The optional body of <c>PUT /raft/leader</c>.</summary>
/// <param name="Id">The new leader; null for the best other voter: by its priority, and then by its log.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record TransferLeadershipRequest(ulong? Id = null);

/// <summary>The body of <c>PATCH /raft/settings</c>.</summary>
/// <param name="Set">The new values by key. Null removes a key, and all keys below it.</param>
/// <param name="If">The values that these keys must have before. With null, a key must not exist.</param>
/// <param name="Replace">The sections that are emptied first. What other sources have in them is hidden.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record ChangeSettingsRequest(
    Dictionary<string, string?>? Set = null, Dictionary<string, string?>? If = null, string[]? Replace = null)
{
    /// <summary>For the log, so without the values, which may be secret.</summary>
    public override string ToString() => string.Join(", ", [.. (Set ?? []).Keys, .. Replace ?? []]);
}

/// <summary>The answer to a change of the settings, or to an undo.</summary>
/// <param name="Revision">Its number in the history; 0 if no value has changed.</param>
internal sealed record ChangeSettingsResponse(long Revision);

/// <summary>The body of <c>PUT /raft/revocation</c>.</summary>
/// <param name="StateMachine">Such as <c>locks</c> or <c>workers</c>.</param>
/// <param name="Lease">Its id, as the tables of the state machine show it.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record RevokeRequest(string? StateMachine = null, string? Lease = null);
