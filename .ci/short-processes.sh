# shellcheck shell=bash
# Sourced by the scripts that start many short processes. tests/tests.runsettings explains the settings, but only `dotnet test` reads it.
export DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=0x400 DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0
