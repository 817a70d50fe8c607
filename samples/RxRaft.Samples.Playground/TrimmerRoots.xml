<!-- What only reflection uses, and the trimmer would remove. -->
<linker>
  <assembly fullname="RxRaft">
    <type fullname="RxRaft.Recording.*Codec*" />
  </assembly>
</linker>
