using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Net;
using System.Threading.Tasks;

namespace RxRaft.Verification.Workers;

/// <summary>Puts a relay in front of each node, and can silently discard all that one process sends or gets through them.</summary>
/// <remarks>
/// A client cannot have relays of its own, because it learns further addresses from the nodes. So the sender of a connection is looked up
/// in /proc, which needs Linux.
/// </remarks>
internal sealed class Firewall : IDisposable
{
    private static readonly string[] SocketTables = ["/proc/net/tcp", "/proc/net/tcp6"];

    private readonly Dictionary<ServiceNode, Relay> relays;

    public Firewall(IEnumerable<ServiceNode> nodes) => relays = nodes.ToDictionary(node => node, node => new Relay(node.RaftEndPoint));

    public EndPoint GetAddress(ServiceNode node) => relays[node].Address;

    public void CutOff(ServiceNode victim)
    {
        var senders = new SenderLookup(victim.ProcessId);
        foreach (var (node, relay) in relays)
        {
            var target = ((IPEndPoint)relay.Address).Port;
            relay.BreaksConnectionFrom = async source => node == victim || await senders.IsVictimAsync((source.Port, target));
        }
    }

    /// <summary>New connections work again. Those that have lost bytes stay silent.</summary>
    public void Heal()
    {
        foreach (var relay in relays.Values) relay.BreaksConnectionFrom = null;
    }

    public void Dispose()
    {
        foreach (var relay in relays.Values) relay.Dispose();
    }

    /// <summary>The tables of a busy machine are long. So one thread at a time reads them, and known connections do not wait.</summary>
    private sealed class SenderLookup
    {
        private const string Established = " 01 ";

        private readonly ConcurrentDictionary<(int From, int To), bool> known = [];
        private readonly TaskFactory reader = new(new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);
        private readonly int victim;

        public SenderLookup(int victim)
        {
            this.victim = victim;
            ReadTables();
        }

        public async Task<bool> IsVictimAsync((int From, int To) ports) =>
            known.TryGetValue(ports, out var isVictim) ? isVictim : await reader.StartNew(() => LookUp(ports));

        private static int ParsePort(string address) => int.Parse(address[^4..], NumberStyles.HexNumber, CultureInfo.InvariantCulture);

        private bool LookUp((int From, int To) ports)
        {
            if (!known.ContainsKey(ports)) ReadTables();
            return known.GetValueOrDefault(ports, true);        // it is closed, and may have been the victim's
        }

        private List<string?> ReadOpenFiles()
        {
            try
            {
                return [.. new DirectoryInfo($"/proc/{victim}/fd").EnumerateFileSystemInfos().Select(file => file.LinkTarget)];
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                return [];      // the victim has exited
            }
        }

        private void ReadTables()
        {
            var lines = SocketTables.Where(File.Exists).SelectMany(File.ReadLines)
                .Where(line => line.Contains(Established, StringComparison.Ordinal)).ToList();
            var files = ReadOpenFiles();
            foreach (var columns in lines.Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)))
                known[(ParsePort(columns[1]), ParsePort(columns[2]))] = files.Contains($"socket:[{columns[9]}]");
        }
    }
}
