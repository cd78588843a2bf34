# Prints a photo's size and EXIF data, for which Pillow needs no decoder.
set -eux
# The markers of a gray JPEG file of 640 by 480 pixels, up to the start of its scan.
printf '\xff\xd8\xff\xc0\x00\x0b\x08\x01\xe0\x02\x80\x01\x01\x11\x00\xff\xda\x00\x08\x01\x01\x00\x00\x3f\x00\x00\xff\xd9' >photo.jpg
cat >size.py <<'SOURCE'
import sys
from PIL import Image
photo = Image.open(sys.argv[1])
print(photo.size, dict(photo.getexif()))
SOURCE
test "$(askee run size.py --local --no-compare --each photo.jpg -- {})" = '(640, 480) {}'
