#!/usr/bin/env bash
# A connection to a host with several addresses can hide that the host refused it
#
# Seen with:  .NET 11.0.0 on Linux, on 2027-01-08
# The guess:  if one address refuses the connection and another has no route, the error tells of the refusal, or of both.
# What is so: `Socket.ConnectAsync` reports only the error of the last address, without an inner exception.
# Why it matters: a refusal is the fastest sign that the process of a peer has ended. A failure detector never sees it if the name of
#             the peer also has an address without a route, such as an IPv6 address in an IPv4 network.
#
# Output seen:
#   unreachable, then refused: ConnectionRefused, inner exception: False
#   refused, then unreachable: NetworkUnreachable, inner exception: False
#
# Needs the .NET 11 SDK. Exits with 1 if the behaviour has changed.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

cat > connect.csproj <<'END'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net11.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
  </PropertyGroup>
</Project>
END
cat > Program.cs <<'END'
using System.Net;
using System.Net.Sockets;

using var notListening = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
notListening.Bind(new IPEndPoint(IPAddress.Loopback, 0));
var unreachable = IPAddress.Broadcast;      // Linux has no route for TCP to it, and sends nothing
await Connect("unreachable, then refused", unreachable, IPAddress.Loopback);
await Connect("refused, then unreachable", IPAddress.Loopback, unreachable);

async Task Connect(string order, params IPAddress[] addresses)
{
    using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    try { await socket.ConnectAsync(addresses, ((IPEndPoint)notListening.LocalEndPoint).Port); }
    catch (SocketException error) { Console.WriteLine($"{order}: {error.SocketErrorCode}, inner exception: {error.InnerException != null}"); }
}
END
dotnet build -c Release --verbosity quiet --nologo > build.txt || { cat build.txt; exit 2; }

dotnet bin/Release/net11.0/connect.dll | tee output.txt
grep -q 'then refused: ConnectionRefused' output.txt && grep -q 'then unreachable: NetworkUnreachable, inner exception: False' output.txt ||
    { echo "the behaviour has changed"; exit 1; }
