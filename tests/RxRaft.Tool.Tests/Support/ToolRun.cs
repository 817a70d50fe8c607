using System.Text.Json;

namespace RxRaft.Tool;

/// <summary>What one call of rxraft has printed, and how it has ended.</summary>
internal sealed record ToolRun(ExitCode Code, string Output, string Errors)
{
    public static async Task<ToolRun> Run(params string[] args)
    {
        using StringWriter output = new(), errors = new();
        var code = await Program.RunAsync(args, output, errors).WaitAsync(MaxWait);
        return new((ExitCode)code, $"{output}", $"{errors}");
    }

    public string[] Lines => Output.TrimEnd().Split(Environment.NewLine);

    public T ReadJson<T>() => JsonSerializer.Deserialize<T>(Output, JsonSerializerOptions.Web)!;

    public ToolRun Succeeds(string part = "")
    {
        Assert.True(Code == ExitCode.Success && Output.Contains(part, StringComparison.Ordinal), $"{this}");
        return this;
    }

    /// <summary>Checks that the only output, apart from progress, is one line of error.</summary>
    public void Fails(ExitCode code, string part)
    {
        var line = Errors.TrimEnd().Split('\n')[^1];
        Assert.True(Code == code && Output == "" && line.Contains(part, StringComparison.Ordinal), $"{this}");
        Assert.StartsWith("rxraft: ", line, StringComparison.Ordinal);
    }
}
