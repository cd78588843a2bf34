/** The keywords of the pages for operators. `index.ts` explains the format. */
export const FOR_OPERATORS = {
  'operators/reaching-each-other': {
    '': 'NAT, networking, different networks, over the internet, reachable',
    'at-home': 'NAT, CGNAT, no public or static IP, outside my network cannot reach me',
    'forward-a-port': 'port forwarding, open a port, router settings, UPnP',
    campus: 'university, company, corporate or institute firewall, blocked, eduroam, IT department',
    'run-a-relay': 'set up or host my own relay, what is a relay, bandwidth',
    'goes-down': 'relay offline, crashed, outage, unavailable',
    '443': 'strict firewall, only web traffic or HTTPS allowed, outgoing ports blocked',
    'http-proxy': 'corporate proxy, authentication',
    vpns: 'air-gapped, offline, LAN only, Tailscale, WireGuard',
    'address-has-changed': 'new or dynamic IP, moved, different network',
    'cannot-connect': `connection refused, failed or timed out, unreachable, cannot see or find each other,
      volunteers cannot connect, blocked by a firewall, connection problems`,
    'peers-can-see': 'traffic encrypted in transit, end-to-end, eavesdrop, intercept, sniff',
  },
  'operators/server': {
    '': 'host, hosting, VPS, cloud VM, always on, set up, deploy, do I need a server',
    'move-an-existing': 'migrate or transfer from my laptop',
    'from-your-laptop': 'remote control, submit remotely, ssh',
    colleagues: `team, coworkers, multiple users, give access, permissions, accounts, collaborate, hand over
      to a successor, second administrator, several admins or researchers`,
    'cannot-be-reached': 'website down, does not load',
    tls: 'HTTPS, SSL, certbot',
    'reverse-proxy': 'nginx, Apache, Caddy, Traefik',
    'can-serve': 'capacity, scale, maximum, server size, how big, sizing',
    prometheus: 'monitoring, dashboards, alerting, health check, uptime, tell me when the server is down',
  },
  'operators/operators': {
    '': `deploy or roll out to hundreds of PCs, central management, administrator, company, school, classroom,
      organization, manage lots of computers from one place, install on many computers`,
    'set-up-a-fleet': `mass deployment, silent or unattended install on all computers, enroll, Ansible,
      Intune`,
    'can-still-do': `employees override, lock the settings, opt out, prevent users, stop students or staff
      from turning it off`,
    'change-the-policy': `push settings, schedule or rules to all or every computer, centrally, set working
      hours for all lab PCs`,
    'which-computers': 'fleet status, inventory, overview, online',
    'remove-a': 'retire, decommission, unenroll',
    cloned: 'same or duplicate ID, copied VM',
    'stop-all': 'emergency stop, kill switch, everything at once, breach',
    'cannot-join': 'does not show up or appear in the fleet, enrollment fails',
  },
  'operators/clusters': {
    '': 'HPC, supercomputer, batch system, spare capacity, backfill',
    'submit-to': 'sbatch, job script, PBS, k8s, Kubernetes deployment',
    'when-there-is-work': 'autoscale, on demand',
    eviction: 'preempted, walltime, killed',
    exits: 'batch job ends or quits immediately or early',
  },
  'operators/recovery': {
    '': 'backup, disaster recovery, lose everything',
    'set-up-backups': `make a backup, automatic, external disk, save a copy, save everything, back up my
      project`,
    'restore-a-project': `server or laptop died, crashed or broke, disk failure, lost, get my project back,
      recover, restore from a backup, hard drive died, lost my laptop, lost my data`,
    'how-often': 'frequency, included, contents',
    'which-secret': 'difference between recovery code, key and shares, lost or forgot',
    'backups-work': 'test or verify my backups, are they good',
  },
  'operators/standby': {
    '': 'failover, high availability, redundancy, spare server, downtime',
  },
  'operators/updates': {
    '': 'upgrade, latest or new version',
    'going-back': 'downgrade, roll back, revert, previous or older version, which first',
    'install-a-new': 'how to update or upgrade',
    automatic: 'auto-update, turn off, disable, enable, check for updates',
    'update-fails': 'broke or stopped working after an upgrade',
  },
  'operators/keys': {
    passphrase: 'password, forgot, lock, encrypt, YubiKey, smart card',
    'were-stolen': `laptop theft or lost, hacked, compromised, leaked private key, breach, rotate or replace
      keys`,
    'uses-my-identity': 'same or duplicate ID, cloned, copied',
    'the-audit-log': 'audit trail, auditor, compliance, what ran on this computer, who did what',
    'was-not-changed': 'tampering, integrity, prove',
    'erase-personal': "right to be forgotten, deletion request, delete a volunteer's data",
  },
  'operators/alarms': {
    '': 'warning, alert, what should I do, suspicious, dismiss, false alarm',
    'project-may-be': 'fake project, somebody pretends to be or impersonates',
  },
  'operators/expiry': {
    '': 'expired, runs out, valid, lifetime, certificate, invitation',
  },
  'operators/web-logs': {
    '': 'brute force, hackers trying to log in, website attacked, intrusion',
  },
}
