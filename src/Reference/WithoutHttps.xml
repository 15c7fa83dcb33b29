<!-- No port of this program uses HTTPS. Without this method, the native executable contains no code for TLS. -->
<linker>
  <assembly fullname="Microsoft.AspNetCore.Server.Kestrel.Core">
    <type fullname="Microsoft.AspNetCore.Server.Kestrel.Core.KestrelServer/SimpleHttpsConfigurationService">
      <method signature="Microsoft.AspNetCore.Server.Kestrel.Core.ListenOptions UseHttpsWithDefaults(Microsoft.AspNetCore.Server.Kestrel.Core.ListenOptions)" body="remove" />
    </type>
  </assembly>
</linker>
