using System.Runtime.InteropServices.JavaScript;

namespace RxRaft.Samples.Playground;

/// <summary>The functions of wwwroot/playground.js. Unlike IJSRuntime, these calls need no JSON, which matters in every frame.</summary>
internal static partial class Browser
{
    /// <param name="onFrame">Takes the real milliseconds since the last frame; returns the value of <c>--raft-elapsed</c>.</param>
    /// <param name="onNavigate">Takes the part of the address after '#'.</param>
    /// <param name="onFiles">Takes the number of files that the user has chosen, and their total size in bytes.</param>
    [JSImport("globalThis.playground.start")]
    public static partial void Start(
        [JSMarshalAs<JSType.Function<JSType.Number, JSType.Number>>] Func<double, double> onFrame,
        [JSMarshalAs<JSType.Function<JSType.String>>] Action<string> onNavigate,
        [JSMarshalAs<JSType.Function<JSType.Number, JSType.Number>>] Action<int, double> onFiles);

    /// <summary>Reads a chosen file for <see cref="TakeFileContent"/>, and returns its name.</summary>
    [JSImport("globalThis.playground.readFile")]
    public static partial Task<string> ReadFileAsync(int index);

    [JSImport("globalThis.playground.takeFileContent")]
    public static partial byte[] TakeFileContent(int index);

    /// <summary>Sets the part of the address after '#', without navigating.</summary>
    [JSImport("globalThis.playground.setAddress")]
    public static partial void SetAddress(string fragment);

    /// <summary>Copies the address, and returns whether the browser allowed it.</summary>
    [JSImport("globalThis.playground.copyAddress")]
    public static partial Task<bool> CopyAddressAsync();

    [JSImport("globalThis.playground.prefersReducedMotion")]
    public static partial bool PrefersReducedMotion();

    /// <summary>Lets the browser paint and handle input.</summary>
    [JSImport("globalThis.playground.yieldToBrowser")]
    public static partial Task YieldAsync();
}
