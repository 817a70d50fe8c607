using System.IO;
using System.Threading.Tasks;

namespace RxRaft.Benchmarks;

internal static class ProcessRequests
{
    /// <summary>Sends a line to a process, and returns the next line of its output.</summary>
    /// <exception cref="IOException">The process has ended.</exception>
    public static async Task<string> RequestAsync(this TestProcess process, string request)
    {
        process.SendLine(request);
        return await process.ReadLineAsync() ?? throw new IOException($"The process has ended without a reply to '{request}'");
    }
}
