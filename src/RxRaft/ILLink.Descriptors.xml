<!-- What a trimmed program with a JIT compiler must keep, also where no source generator has run. A native program uses KeptTypes instead. -->
<linker>
  <!-- The journal writes and reads the records of the core, and a replay shows them. Neither needs RxRaft.Links. -->
  <assembly fullname="RxRaft.Core"
            feature="System.Runtime.CompilerServices.RuntimeFeature.IsDynamicCodeSupported" featurevalue="true" featuredefault="true">
    <namespace fullname="RxRaft" />
    <namespace fullname="RxRaft.Protocol" />
  </assembly>

  <assembly fullname="RxRaft"
            feature="System.Runtime.CompilerServices.RuntimeFeature.IsDynamicCodeSupported" featurevalue="true" featuredefault="true">
    <type fullname="RxRaft.CollectionConverters/*" />
    <type fullname="RxRaft.LanguageExtConverters/*" />
    <type fullname="RxRaft.ResultConverters/*" />
    <type fullname="RxRaft.CommandKind`3" />
    <type fullname="RxRaft.KeyComparers`1" />
  </assembly>
</linker>
