# Installs release 0.7.0, and lets it update itself to this checkout under a higher version number.
git clone --quiet --no-checkout . ~/released
(
  cd ~/released
  git checkout --quiet b997e1f31
  # The release builds on its own Node.
  npm ci --ignore-scripts --prefer-offline
  PATH=$(echo "$PWD"/node_modules/node-linux-*/bin):$PATH npm run pack -- ~/released.tgz
)
rm -r ~/.local/{bin,lib}
npm install -g --prefix ~/.local ~/released.tgz
# Without its old pins, the updater must fetch the dependencies instead of copying them.
rm -f ~/.local/lib/node_modules/askee/npm-shrinkwrap.json

npm pkg set version=99.0.0
npm run version
npm run pack
(umask 077 && echo 'a passphrase for this test' >~/passphrase)
release() { npm run release -- "$@" --passphrase-file ~/passphrase; }
release keys ~/keys
release root ~/repository --keys ~/keys
release publish ~/repository dist/askee-99.0.0.tgz --notes test --keys ~/keys

askee update --data ~/updated --from ~/repository --root ~/repository/metadata/1.root.json
test "$(askee --version)" = 99.0.0
