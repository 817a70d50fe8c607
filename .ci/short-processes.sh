# shellcheck shell=bash
# Sourced by the scripts that start many short processes. tests/Directory.Build.props explains these settings for the test programs.
export DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=0x400 DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0
