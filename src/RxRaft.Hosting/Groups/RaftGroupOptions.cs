using System.Collections.Generic;
using System.Globalization;

namespace RxRaft.Hosting;

/// <summary>Options of a group whose voters are a few of an application's processes. All processes use the group as clients.</summary>
/// <remarks>
/// Every process gets the same <see cref="Voters"/>, which replace <see cref="RaftOptions.Id"/> and <see cref="RaftOptions.Peers"/>.
/// A voter needs a <see cref="RaftOptions.DataDirectory"/>. Without <see cref="RaftOptions.Listen"/> it listens at its address if that is
/// an IP address or localhost, and otherwise at its port on all interfaces (IPv6 and IPv4). The other processes use only
/// <see cref="RaftOptions.Cluster"/>, <see cref="RaftOptions.Tls"/>, <see cref="RaftOptions.AllowPlaintext"/> and
/// <see cref="RaftOptions.RequestTimeout"/>.
/// </remarks>
public class RaftGroupOptions : RaftOptions
{
    /// <summary>The name of this process. It runs a node exactly if this is the name of a voter, in any case.</summary>
    public string? Name { get; set; }

    /// <summary>The voters by their node id, from 1: three or five, or one for development. The id of a voter never changes.</summary>
    public Dictionary<string, VoterOptions> Voters { get; } = [];

    /// <summary>Adds an entry to <see cref="Voters"/>.</summary>
    /// <param name="id">The node id, from 1.</param>
    /// <param name="name">The <see cref="Name"/> of its process.</param>
    /// <param name="address">Where all processes reach its node, as host:port.</param>
    /// <exception cref="ArgumentException">There already is a voter with this id.</exception>
    public void AddVoter(ulong id, string name, string address)
    {
        if (!Voters.TryAdd(id.ToString(CultureInfo.InvariantCulture), new() { Name = name, Address = address }))
            throw new ArgumentException($"Two voters have the id {id}: give each its own", nameof(id));
    }
}

/// <summary>A process that runs a node of a group.</summary>
public sealed class VoterOptions
{
    /// <summary>The <see cref="RaftGroupOptions.Name"/> of the process.</summary>
    public string Name { get; set; } = "";

    /// <summary>Where all processes reach its node, as host:port.</summary>
    public string Address { get; set; } = "";

    /// <summary>The <see cref="ProtocolSettings.LeaderPriority"/> of its node. By default that of the group's own options.</summary>
    public int? LeaderPriority { get; set; }
}
