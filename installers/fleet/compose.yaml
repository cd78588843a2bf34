# An organization's fleet (askee help operators/operators). Before the first start, create the fleet's directory and the two
# secrets. They must belong to user 1000, as which Askee runs in the containers.
name: askee

x-askee: &askee
  image: askee
  build: .
  restart: unless-stopped
  init: true
  # An agent saves its running tasks before it exits, which can take longer than the default of ten seconds.
  stop_grace_period: 300s
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']

services:
  # Issues certificates and policies.
  service:
    <<: *askee
    command: [fleet, serve, /data, --device-key, passphrase, --device-passphrase-file, /run/secrets/passphrase]
    ports: ['7443:7443']
    volumes: ['service:/data']
    secrets: [passphrase]

  # The bootstrap peer of all machines, a relay for those behind NAT, and a witness of their audit logs. It listens
  # on TCP and UDP port 4001 of the host: in a container network it would advertise an unreachable address.
  relay:
    <<: *askee
    network_mode: host
    command:
      - agent
      - --data=/data
      - --unattended
      - --relay
      - --listen=/ip4/0.0.0.0/tcp/4001
      - --device-key=passphrase
      - --passphrase-file=/run/secrets/passphrase
    volumes: ['relay:/data']
    secrets: [passphrase]

  # Stores backups for the nodes that you allow with `askee recovery keep-for`. It listens on port 4002 of the
  # host.
  backups:
    <<: *askee
    network_mode: host
    command:
      - agent
      - --data=/data
      - --unattended
      - --listen=/ip4/0.0.0.0/tcp/4002
      - --device-key=passphrase
      - --passphrase-file=/run/secrets/passphrase
    volumes: ['backups:/data']
    secrets: [passphrase]

  # Runs tasks according to the fleet's policy.
  machine:
    <<: *askee
    command:
      - agent
      - --data=/data
      - --unattended
      - --fleet-code-file=/run/secrets/code
      - --device-key=passphrase
      - --passphrase-file=/run/secrets/passphrase
    volumes: ['machine:/data']
    secrets: [passphrase, code]

# The data in these volumes is encrypted with keys that the passphrase unlocks.
volumes:
  service:
  relay:
  backups:
  machine:

secrets:
  passphrase:
    file: ./passphrase
  code:
    file: ./code
