# Shows progress with an installed package if there is one. That package starts a thread.
set -eux
mkdir -p site-packages/bar site-packages/bar-1.0.dist-info
cat >site-packages/bar/__init__.py <<'PYTHON'
import threading

def track(items):
    threading.Thread(target=int).start()
    return items
PYTHON
printf 'Name: bar\nVersion: 1.0\n' >site-packages/bar-1.0.dist-info/METADATA
echo 'bar/__init__.py,,' >site-packages/bar-1.0.dist-info/RECORD
cat >total.py <<'PYTHON'
try:
    from bar import track
except ImportError:
    track = iter
print(sum(track(range(10))))
PYTHON
test "$(PYTHONPATH=$PWD/site-packages askee run total.py --local)" = 45
