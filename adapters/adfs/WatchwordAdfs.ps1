<#
.SYNOPSIS
Compiles, installs, checks, upgrades and removes the Watchword adapter on an AD FS farm.

.DESCRIPTION
Run it in Windows PowerShell on the primary AD FS server, as an administrator of all servers. It reaches the others by
PowerShell remoting. Install and Upgrade change nothing until each server has reached a node. They restart AD FS on one
server after the other, and never turn a second factor off. If one stops half-way, run it again.

.PARAMETER Action
Install, Upgrade, Check or Remove. Upgrade keeps the key and the farm's authentication policy.

.PARAMETER Servers
All AD FS servers of the farm. From Windows Server 2016 on, the script finds them itself.

.PARAMETER Key
A key of the application. The script asks for one if a server has none. Each server keeps it under DPAPI.

.PARAMETER CertificateThumbprint
A certificate in Cert:\LocalMachine\My of each server, in place of a key.

.PARAMETER Proxies
The IP addresses of the Web Application Proxies. Without them, Watchword does not know where people outside are.

.PARAMETER Force
Removes the adapter although AD FS has no other second factor. Sign-ins that need one fail then.

.EXAMPLE
.\WatchwordAdfs.ps1 Install

.EXAMPLE
.\WatchwordAdfs.ps1 Upgrade -Key (Read-Host 'The new key' -AsSecureString)
#>
#Requires -Version 4
[CmdletBinding()]
param(
    [ValidateSet('Install', 'Upgrade', 'Check', 'Remove')]
    [string] $Action = 'Check',
    [string[]] $Servers,
    [securestring] $Key,
    [string] $CertificateThumbprint,
    [string[]] $Proxies,
    [switch] $Force
)

Set-StrictMode -Version 2
$ErrorActionPreference = 'Stop'
$Provider = 'Watchword'
$Package = $PSScriptRoot

# ---- On each server. These functions are sent there as text, so they use no variable of this script.

$ServerFunctions = 'Get-Folder', 'Get-AssemblyPath', 'Get-ServiceAccount', 'Get-ClearText', 'Invoke-Icacls',
    'Get-Installation', 'Get-SyncState', 'Test-Nodes', 'Set-Credential', 'Restart-Adfs', 'Install-Assembly', 'Uninstall-Assembly'

function Get-Folder { Join-Path $env:ProgramFiles 'Watchword AD FS' }

# The adapter in the global assembly cache.
function Get-AssemblyPath {
    $pattern = Join-Path $env:windir 'Microsoft.NET\assembly\GAC_MSIL\Watchword.Adfs\*\Watchword.Adfs.dll'
    Get-Item $pattern -ErrorAction SilentlyContinue | ForEach-Object { $_.FullName }
}

function Get-ServiceAccount { (Get-CimInstance Win32_Service -Filter "Name = 'adfssrv'").StartName }

function Get-ClearText([securestring] $Secret) {
    if ($Secret) { (New-Object Net.NetworkCredential '', $Secret).Password.Trim() } else { '' }
}

function Invoke-Icacls {
    $said = icacls.exe $args
    if ($LASTEXITCODE -ne 0) { throw "icacls $args has failed: $said" }
}

function Get-Installation {
    $stored = 'key.bin', 'certificate.txt' | Where-Object { Test-Path (Join-Path (Get-Folder) $_) }
    [pscustomobject]@{
        HasCredential = [bool] $stored
        Hash          = @(Get-AssemblyPath | ForEach-Object { (Get-FileHash $_).Hash }) -join ' '
        IsRunning     = (Get-Service adfssrv).Status -eq 'Running'
    }
}

# Returns nothing unless this is a running secondary. A farm on SQL Server has no secondaries.
function Get-SyncState {
    if ((Get-Service adfssrv).Status -ne 'Running') { return }
    Get-AdfsSyncProperties | Where-Object { $_.Role -eq 'SecondaryComputer' } | Select-Object LastSyncTime, PollDuration
}

# Tries the nodes with the adapter's own code: with this key or certificate, or else with what is stored.
function Test-Nodes([byte[]] $Assembly, [string] $Json, [securestring] $Secret, [string] $Thumbprint, [bool] $IsFirst) {
    $diagnosis = [Reflection.Assembly]::Load($Assembly).GetType('Watchword.Adfs.Diagnosis', $true)
    foreach ($row in $diagnosis::Run($Json, (Get-ClearText $Secret), $Thumbprint, $IsFirst)) {
        [pscustomobject]@{ Subject = $row[0]; Result = $row[1]; Detail = $row[2] }
    }
}

function Set-Credential([securestring] $Secret, [string] $Thumbprint) {
    $folder = (New-Item (Get-Folder) -ItemType Directory -Force).FullName
    $account = Get-ServiceAccount
    # Every account of this machine could open a DPAPI secret of the machine. So only these may read the file: the
    # administrators, the system and AD FS.
    Invoke-Icacls $folder /inheritance:r /grant:r '*S-1-5-32-544:(OI)(CI)F' '*S-1-5-18:(OI)(CI)F' "${account}:(OI)(CI)R"
    $keyFile, $certificateFile = (Join-Path $folder 'key.bin'), (Join-Path $folder 'certificate.txt')
    if ($Thumbprint) {
        $certificate = Get-Item "Cert:\LocalMachine\My\$Thumbprint"
        $private = [Security.Cryptography.X509Certificates.RSACertificateExtensions]::GetRSAPrivateKey($certificate)
        if (-not $private) { throw "The certificate $Thumbprint needs a private RSA key." }
        $name = if ($private -is [Security.Cryptography.RSACng]) { $private.Key.UniqueName }
            else { $private.CspKeyContainerInfo.UniqueKeyContainerName }
        $files = @(Get-ChildItem (Join-Path $env:ProgramData 'Microsoft\Crypto') -Recurse -Force -Filter $name -ErrorAction SilentlyContinue)
        if (-not $files) { Write-Warning "Let $account read the private key of $Thumbprint. The script cannot find it." }
        $files | ForEach-Object { Invoke-Icacls $_.FullName /grant "${account}:R" }
        Set-Content $certificateFile $Thumbprint
        $old = $keyFile
    } else {
        Add-Type -AssemblyName System.Security
        $clear = [Text.Encoding]::UTF8.GetBytes((Get-ClearText $Secret))
        [IO.File]::WriteAllBytes($keyFile, [Security.Cryptography.ProtectedData]::Protect($clear, $null, 'LocalMachine'))
        $old = $certificateFile
    }
    if (Test-Path $old) { Remove-Item $old }
}

# Does something while AD FS is stopped. It starts again in any case, with the services that depend on it.
function Restart-Adfs([scriptblock] $Meanwhile = {}) {
    $dependent = @((Get-Service adfssrv).DependentServices | Where-Object { $_.Status -eq 'Running' })
    Stop-Service adfssrv -Force
    try { & $Meanwhile } finally {
        Start-Service adfssrv
        $dependent | Start-Service
    }
}

function Install-Assembly([byte[]] $Assembly, [byte[]] $SigningKey) {
    $file = Join-Path (Get-Folder) 'Watchword.Adfs.dll'
    [IO.File]::WriteAllBytes($file, $Assembly)
    [IO.File]::WriteAllBytes((Join-Path (Get-Folder) 'Watchword.Adfs.snk'), $SigningKey)
    if (-not [Diagnostics.EventLog]::SourceExists('Watchword AD FS')) {
        [Diagnostics.EventLog]::CreateEventSource('Watchword AD FS', 'Application')
    }
    Add-Type -AssemblyName System.EnterpriseServices
    $cache = New-Object EnterpriseServices.Internal.Publish
    # GacInstall reports no failure, and may keep an older file of the same version.
    $isInstalled = { (Get-Installation).Hash -match (Get-FileHash $file).Hash }
    Restart-Adfs {
        $cache.GacInstall($file)
        if (-not (& $isInstalled)) {
            $cache.GacRemove($file)
            $cache.GacInstall($file)
        }
    }
    if (-not (& $isInstalled)) {
        throw 'The global assembly cache has not taken the adapter. Close AD FS Management and all PowerShell windows, and try again.'
    }
}

function Uninstall-Assembly {
    Add-Type -AssemblyName System.EnterpriseServices
    Restart-Adfs { Get-AssemblyPath | ForEach-Object { (New-Object EnterpriseServices.Internal.Publish).GacRemove($_) } }
    if (Test-Path (Get-Folder)) { Remove-Item (Get-Folder) -Recurse -Force }
    if ([Diagnostics.EventLog]::SourceExists('Watchword AD FS')) { [Diagnostics.EventLog]::DeleteEventSource('Watchword AD FS') }
}

# ---- The farm

function Invoke-OnServer([string] $Server, [string] $Function, [hashtable] $Arguments = @{}) {
    if (Test-IsThisServer $Server) { return & $Function @Arguments }
    $definitions = ($ServerFunctions | ForEach-Object { "function $_ { $((Get-Command $_).Definition) }" }) -join "`n"
    Invoke-Command -ComputerName $Server -ArgumentList $definitions, $Function, $Arguments -ScriptBlock {
        param($Definitions, $Function, $Arguments)
        $ErrorActionPreference = 'Stop'
        . ([scriptblock]::Create($Definitions))
        & $Function @Arguments
    }
}

function Test-IsThisServer([string] $Server) { $Server.Split('.')[0] -in $env:COMPUTERNAME, [Net.Dns]::GetHostName().Split('.')[0] }

# "powershell -File" passes a list as one string.
function Split-List([string[]] $List) { $List -split '[,\s]+' | Where-Object { $_ } }

# Secondaries poll the primary, by default every five minutes. One that restarts earlier may load the old configuration.
function Wait-FarmSync([string[]] $Farm) {
    $before = @{}
    foreach ($server in $Farm) { $before[$server] = Invoke-OnServer $server Get-SyncState }
    foreach ($server in @($Farm | Where-Object { $before[$_] })) {
        $old = $before[$server]
        Write-Host "Waiting for $server to sync with the primary server, which it does every $($old.PollDuration) seconds."
        for ($waited = 0; ; $waited += 10) {
            $new = Invoke-OnServer $server Get-SyncState
            if ($new -and $new.LastSyncTime -ne $old.LastSyncTime) { break }
            if ($waited -gt $old.PollDuration + 60) {
                Write-Warning "$server has not synced. Check Get-AdfsSyncProperties there, and restart AD FS after it has synced."
                break
            }
            Start-Sleep -Seconds 10
        }
    }
}

# This server comes first: the others take the farm's configuration from it.
function Get-FarmServers {
    if (-not (Get-Command Get-AdfsSyncProperties -ErrorAction SilentlyContinue)) {
        throw 'There is no AD FS here. Run the script on the primary AD FS server, in Windows PowerShell.'
    }
    $sync = Get-AdfsSyncProperties
    if ($sync.Role -ne 'PrimaryComputer') { throw "Run the script on the primary server, $($sync.PrimaryComputerName)." }
    $names = @(Split-List $Servers)
    if (-not $names -and (Get-Command Get-AdfsFarmInformation -ErrorAction SilentlyContinue)) {
        $names = @((Get-AdfsFarmInformation).FarmNodes | ForEach-Object { if ($_ -is [string]) { $_ } else { $_.FQDN } })
    }
    if (-not $names) { throw 'This farm does not list its servers. Name all of them: -Servers adfs1, adfs2' }
    @($env:COMPUTERNAME) + @($names | Where-Object { -not (Test-IsThisServer $_) })
}

function Assert-Administrator {
    $user = New-Object Security.Principal.WindowsPrincipal ([Security.Principal.WindowsIdentity]::GetCurrent())
    if (-not $user.IsInRole([Security.Principal.WindowsBuiltInRole]::Administrator)) {
        throw 'Start PowerShell with "Run as administrator".'
    }
}

function Test-IsRegistered { [bool] (Get-AdfsAuthenticationProvider | Where-Object { $_.Name -eq $Provider }) }

function Test-IsPrimaryMethod {
    $policy = Get-AdfsGlobalAuthenticationPolicy
    @($policy.PrimaryIntranetAuthenticationProvider) + @($policy.PrimaryExtranetAuthenticationProvider) -contains $Provider
}

function Get-SecondFactors { (Get-AdfsGlobalAuthenticationPolicy).AdditionalAuthenticationProvider | Where-Object { $_ } }

function Get-RegisteredConfiguration([string] $Work) {
    $file = Join-Path $Work 'registered.json'
    Export-AdfsAuthenticationProviderConfigurationData -Name $Provider -FilePath $file
    [IO.File]::ReadAllText($file)
}

# watchword.json, with the proxies that are given, or else those that AD FS has.
function Get-NewConfiguration([string] $Registered) {
    $file = Join-Path $Package 'watchword.json'
    if (-not (Test-Path -LiteralPath $file)) { throw "There is no $file. Unpack the whole zip file from the console." }
    $configuration = [IO.File]::ReadAllText($file) | ConvertFrom-Json
    $known = if ($Registered) { ($Registered | ConvertFrom-Json).PSObject.Properties['proxies'] }
    if ($Proxies) { $configuration | Add-Member proxies @(Split-List $Proxies) -Force }
    elseif ($known -and -not $configuration.PSObject.Properties['proxies']) { $configuration | Add-Member proxies @($known.Value) }
    $configuration | ConvertTo-Json
}

# AD FS knows the adapter by its strong name. With the same key, a new build takes the place of the old one.
function Get-SigningKey([bool] $IsRegistered) {
    $file = Join-Path (Get-Folder) 'Watchword.Adfs.snk'
    if (Test-Path $file) { return , [IO.File]::ReadAllBytes($file) }
    if ($IsRegistered) { throw "$file is missing. Copy that folder from another server of the farm, without key.bin." }
    $blob = (New-Object Security.Cryptography.RSACryptoServiceProvider 2048).ExportCspBlob($true)
    # The compiler takes only a key that is marked for signing: CALG_RSA_SIGN.
    $blob[5] = 0x24
    , $blob
}

# The adapter binds to the AD FS of this server, so it is compiled here, by the compiler that comes with Windows.
function Build-Adapter([string] $Work, [byte[]] $SigningKey) {
    $keyFile, $output = (Join-Path $Work 'Watchword.Adfs.snk'), (Join-Path $Work 'Watchword.Adfs.dll')
    $references = (Join-Path $env:windir 'ADFS\Microsoft.IdentityServer.Web.dll'), 'System.dll', 'System.Core.dll',
        'System.Runtime.Serialization.dll', 'System.Security.dll', 'System.Xml.dll'
    $options = @('/nologo', '/noconfig', '/target:library', '/optimize', '/codepage:65001', "/out:$output")
    if ($SigningKey) {
        [IO.File]::WriteAllBytes($keyFile, $SigningKey)
        $options += "/keyfile:$keyFile"
    }
    $options += $references | ForEach-Object { "/reference:$_" }
    $sources = Get-ChildItem -LiteralPath (Join-Path $Package 'src') -Filter *.cs | ForEach-Object { $_.FullName }
    $said = & (Join-Path $env:windir 'Microsoft.NET\Framework64\v4.0.30319\csc.exe') $options $sources
    if ($LASTEXITCODE -ne 0) { throw "The adapter does not compile:`n$($said -join "`n")" }
    $output
}

# A build for Test-Nodes. With a strong name, .NET would load the installed adapter in its place, and lock that file.
function Build-Probe([string] $Work) { , [IO.File]::ReadAllBytes((Build-Adapter $Work)) }

function New-Finding([string] $Server, [string] $Subject, [string] $Result, [string] $Detail) {
    [pscustomobject]@{ Server = $Server; Subject = $Subject; Result = $Result; Detail = $Detail }
}

function Write-Findings($Findings) {
    $colours = @{ ok = 'Green'; warning = 'Yellow'; failed = 'Red' }
    foreach ($one in $Findings) {
        Write-Host ('{0,-8} {1}, {2}: {3}' -f $one.Result, $one.Server, $one.Subject, $one.Detail) -ForegroundColor $colours[$one.Result]
    }
}

function Get-NodeFindings([string] $Server, [hashtable] $Arguments) {
    Invoke-OnServer $Server Test-Nodes ($Arguments + @{ IsFirst = Test-IsPrimaryMethod }) |
        ForEach-Object { New-Finding $Server $_.Subject $_.Result $_.Detail }
}

function Get-ServiceNameFinding([string] $Json) {
    $configured, $actual = ($Json | ConvertFrom-Json).federation_service, (Get-AdfsProperties).HostName
    if ($configured.Split(':')[0] -eq $actual) { return }
    New-Finding farm 'federation service' warning ("It is $actual, but Watchword knows it as $configured, so the portal " +
        'cannot lead people back. Correct the application, download the adapter again, and run Upgrade.')
}

# In both lists, Watchword could count as both factors.
function Get-PolicyConflict {
    if (-not (Test-IsPrimaryMethod) -or @(Get-SecondFactors) -notcontains $Provider) { return }
    New-Finding farm policy failed ('Watchword is both a primary and an additional authentication method, so users may be able ' +
        'to sign in without a password. Clear it from one list in AD FS Management, under Service, Authentication Methods.')
}

# ---- The actions

function Install-Adapter([string[]] $Farm, [string] $Work) {
    $isRegistered = Test-IsRegistered
    if ($Action -eq 'Upgrade' -and -not $isRegistered) { throw 'The adapter is not installed. Run Install.' }
    if ($Key -and $CertificateThumbprint) { throw 'Give either -Key or -CertificateThumbprint.' }
    # The administrator must choose the list: some sign-ins may depend on either for their second factor.
    $conflict = Get-PolicyConflict
    if ($conflict -and $Action -eq 'Install') { throw "$($conflict.Detail) Nothing was changed." }
    $json = Get-NewConfiguration $(if ($isRegistered) { Get-RegisteredConfiguration $Work })
    $probe = Build-Probe $Work
    $signingKey = Get-SigningKey $isRegistered
    $built = Build-Adapter $Work $signingKey
    $assembly = [IO.File]::ReadAllBytes($built)

    # A thumbprint that is copied from the certificate's window has spaces and an invisible character.
    $credential = @{ Secret = $Key; Thumbprint = $CertificateThumbprint -replace '[^0-9a-f]' }
    $bare = @($Farm | Where-Object { -not (Invoke-OnServer $_ Get-Installation).HasCredential })
    if ($bare -and -not $Key -and -not $credential.Thumbprint) {
        $credential.Secret = Read-Host 'Paste a key of the application' -AsSecureString
        if (-not (Get-ClearText $credential.Secret)) { throw 'The key is empty. Make one in the console, on the page of the application.' }
    }
    foreach ($server in $Farm) {
        $findings = @(Get-NodeFindings $server ($credential + @{ Assembly = $probe; Json = $json }))
        Write-Findings $findings
        if (-not ($findings | Where-Object { $_.Result -ne 'failed' })) { throw "$server can use no node. Nothing was changed." }
    }
    Write-Findings @(Get-ServiceNameFinding $json)

    $file = Join-Path $Work 'watchword.json'
    [IO.File]::WriteAllText($file, $json)
    if ($isRegistered) {
        Import-AdfsAuthenticationProviderConfigurationData -Name $Provider -FilePath $file
        Wait-FarmSync $Farm
    }
    foreach ($server in $Farm) {
        Write-Host "Installing on $server. AD FS restarts there."
        if ($credential.Secret -or $credential.Thumbprint) { Invoke-OnServer $server Set-Credential $credential }
        Invoke-OnServer $server Install-Assembly @{ Assembly = $assembly; SigningKey = $signingKey }
    }
    if (-not $isRegistered) {
        $type = 'Watchword.Adfs.Adapter, ' + [Reflection.AssemblyName]::GetAssemblyName($built).FullName
        Register-AdfsAuthenticationProvider -Name $Provider -TypeName $type -ConfigurationFilePath $file -WarningAction SilentlyContinue
        Wait-FarmSync $Farm
        foreach ($server in $Farm) {
            Write-Host "Restarting AD FS on $server, so that it loads the adapter."
            Invoke-OnServer $server Restart-Adfs
        }
    }
    if (Test-IsPrimaryMethod) {
        if ($conflict) { Write-Findings $conflict }
        Write-Host 'Done. Watchword is a primary authentication method, so the additional methods were not changed.'
        return
    }
    # Other providers stay, so there is no moment without a second factor.
    $others = @(Get-SecondFactors)
    if ($Action -eq 'Install' -and $others -notcontains $Provider) {
        Set-AdfsGlobalAuthenticationPolicy -AdditionalAuthenticationProvider ($others + $Provider)
        Write-Host 'Secondary servers offer Watchword after their next sync, by default within five minutes.'
    }
    Write-Host 'Done. AD FS asks Watchword wherever an access control policy requires multi-factor authentication.'
}

function Get-ServerFindings([string] $Server, [string] $Hash, [hashtable] $Arguments) {
    try {
        $there = Invoke-OnServer $Server Get-Installation
        if (-not $there.IsRunning) { New-Finding $Server 'AD FS' failed 'The service does not run.' }
        if (-not $there.Hash -or -not $there.HasCredential) { return New-Finding $Server adapter failed 'It is missing. Run Install.' }
        if ($there.Hash -eq $Hash) { New-Finding $Server adapter ok 'It is installed.' }
        else { New-Finding $Server adapter warning 'It differs from that of the primary server. Run Upgrade.' }
        Get-NodeFindings $Server $Arguments
    } catch {
        New-Finding $Server adapter failed $_.Exception.GetBaseException().Message
    }
}

function Test-Adapter([string[]] $Farm, [string] $Work) {
    $file = Join-Path (Get-Folder) 'Watchword.Adfs.dll'
    if (-not (Test-IsRegistered) -or -not (Test-Path $file)) { throw 'The adapter is not installed. Run Install.' }
    $json = Get-RegisteredConfiguration $Work
    $findings = @(Get-ServiceNameFinding $json)
    $conflict = Get-PolicyConflict
    if ($conflict) {
        $findings += $conflict
    } elseif (Test-IsPrimaryMethod) {
        $findings += New-Finding farm policy warning 'Watchword is a primary method. Try whether AD FS still asks for the password.'
    } elseif (@(Get-SecondFactors) -contains $Provider) {
        $findings += New-Finding farm policy ok 'Watchword is an additional authentication method.'
    } else {
        $findings += New-Finding farm policy failed 'AD FS does not offer Watchword. Run Install.'
    }
    $arguments = @{ Assembly = Build-Probe $Work; Json = $json }
    $findings += $Farm | ForEach-Object { Get-ServerFindings $_ (Get-FileHash $file).Hash $arguments }
    Write-Findings $findings
    if ($findings | Where-Object { $_.Result -eq 'failed' }) { throw 'The check has failed.' }
}

function Remove-Adapter([string[]] $Farm) {
    if (Test-IsPrimaryMethod) { throw 'Watchword is a primary authentication method. Choose another one in AD FS first.' }
    $enabled = @(Get-SecondFactors)
    $others = @($enabled | Where-Object { $_ -ne $Provider })
    if ($enabled -contains $Provider -and -not $others -and -not $Force) {
        throw 'Watchword is the only second factor, so sign-ins that need one would fail. Turn another on first, or add -Force.'
    }
    # Nothing changes unless each server answers.
    $Farm | ForEach-Object { Invoke-OnServer $_ Get-Installation } | Out-Null
    if ($enabled -contains $Provider) { Set-AdfsGlobalAuthenticationPolicy -AdditionalAuthenticationProvider $others }
    if (Test-IsRegistered) { Unregister-AdfsAuthenticationProvider -Name $Provider -Confirm:$false -WarningAction SilentlyContinue }
    Wait-FarmSync $Farm
    foreach ($server in $Farm) {
        Write-Host "Removing from $server. AD FS restarts there."
        Invoke-OnServer $server Uninstall-Assembly
    }
    Write-Host 'Done. Remove the key in the console, too.'
}

function Invoke-Action {
    Assert-Administrator
    $farm = @(Get-FarmServers)
    $work = (New-Item (Join-Path ([IO.Path]::GetTempPath()) ([guid]::NewGuid())) -ItemType Directory).FullName
    try {
        switch ($Action) {
            Check { Test-Adapter $farm $work }
            Remove { Remove-Adapter $farm }
            default { Install-Adapter $farm $work }
        }
    } finally {
        Remove-Item $work -Recurse -Force
    }
}

# A test loads the functions with a dot, and runs them against a farm of its own.
if ($MyInvocation.InvocationName -ne '.') {
    try { Invoke-Action } catch {
        Write-Host $_.Exception.GetBaseException().Message -ForegroundColor Red
        exit 1
    }
}
