using System.Net;
using System.Net.Sockets;
using LanguageExt.ClassInstances;

namespace RxRaft.Verification.Bank;

/// <summary>Takes an empty folder. A failed check ends it with an exception.</summary>
internal static class Program
{
    public static void Require(bool condition, string rule)
    {
        if (!condition) throw new InvalidOperationException($"Expected {rule}");
    }

    private static async Task Main(string[] args)
    {
        await WithoutHost.RunAsync(Path.Combine(args[0], "plain"));
        await WithHost.RunAsync(Path.Combine(args[0], "hosted"), [.. FindFreePorts().Select(port => $"127.0.0.1:{port}")]);
        Console.WriteLine($"scanned: {ClassInstancesAssembly.singleton is not null}");      // for TypeScanTests

        await WithoutHost.CheckReflectionAsync(Path.Combine(args[0], "mixture"));     // last, because its Map starts the scan
        Console.WriteLine("bank: all checks passed");
    }

    /// <summary>They are below the ports that the operating system gives to outgoing connections, and below those of the tests.</summary>
    private static int[] FindFreePorts() => [.. Enumerable.Range(Random.Shared.Next(8_100, 8_900), 100).Where(IsFree).Take(3)];

    private static bool IsFree(int port)
    {
        try
        {
            using var listener = new TcpListener(IPAddress.Loopback, port);
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
