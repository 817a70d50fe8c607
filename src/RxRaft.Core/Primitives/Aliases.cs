// Not in the project file, whose aliases have no nullable annotations.
global using NodeAddresses = LanguageExt.Map<RxRaft.Protocol.Ascending<RxRaft.NodeId>, RxRaft.NodeId, string>;
global using NodeIds = LanguageExt.Set<RxRaft.Protocol.Ascending<RxRaft.NodeId>, RxRaft.NodeId>;
