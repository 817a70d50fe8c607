namespace RxRaft.Hosting;

/// <summary>A service that says that the process is a test runner. Its hosts must not end it.</summary>
internal sealed class TestProcessMarker;
