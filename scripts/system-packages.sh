#!/usr/bin/env bash
# Installs the programs that the tests need, on Debian 12 and as root. It expects Node, Python, Go, Java with Maven, rustup
# and micromamba to be present.
set -euo pipefail

packages=(
  # A desktop for the window and the app
  chromium xvfb dbus-x11 openbox trayer dunst libnotify4 xdotool x11-utils imagemagick libgtk-3-0 libnss3 libasound2
  libgbm1 libxss1 desktop-file-utils fonts-liberation fonts-noto-cjk
  # Wayland compositors and a virtual keyboard, for idle detection
  sway wtype mutter
  # An internet of network namespaces
  iproute2 nftables dnsmasq-base nginx-light tinyproxy-bin
  # Containment of a script's native runs
  bubblewrap
  # Clocks that skip days
  libfaketime
  # A minimal Debian without build tools
  mmdebstrap debian-archive-keyring
  # Shells, for completion
  zsh fish
  # A security token and a keychain
  softhsm2 dbus gnome-keyring
  # Other people's programs that check our alignments, metrics and AppArmor profile
  emboss prometheus apparmor
  # Compilers for WebAssembly
  clang lld f2c flang-19 wasi-libc libclang-rt-dev-wasm32 libc++-dev-wasm32 rustc libstd-rust-dev-wasm32
  # What the programs of each release call
  jq curl python3-venv
  # Build systems, and the tools of the benchmarks
  autoconf cmake meson dpkg-dev gcc g++ libc6-dev make parallel tcl
)
if [ "$(dpkg-query --show --showformat='${db:Status-Status}\n' "${packages[@]}" 2>&1 | sort -u)" != installed ]; then
  apt-get -qq update
  DEBIAN_FRONTEND=noninteractive apt-get -qq install --yes --no-install-recommends "${packages[@]}"
fi

# Debian has neither PowerShell nor Kubo, which is the standard libp2p relay of the tests, and only an old gfortran.
for entry in pwsh:powershell=7.6.6 ipfs:kubo=0.40.1 gfortran:gfortran=16.2.0; do
  program=${entry%%:*}
  command -v "$program" >/dev/null && continue
  micromamba create --yes --quiet --prefix "/opt/askee-$program" --override-channels --channel conda-forge "${entry#*:}"
  # PowerShell's launcher does not work through a link.
  printf '#!/bin/sh\nexec %s "$@"\n' "/opt/askee-$program/bin/$program" >"/usr/local/bin/$program"
  chmod +x "/usr/local/bin/$program"
done

rustup target add wasm32-wasip1 2>/dev/null || echo "Without rustup's WASI target, the tests use Debian's rustc."
