/* The part of zlib's file API that minimap2 uses, for uncompressed files only. Both builds use it. */
#pragma once
#include <stdio.h>

typedef FILE *gzFile;

#define gzopen fopen
#define gzdopen fdopen
#define gzclose fclose
#define gzread(file, buffer, length) ((int)fread(buffer, 1, length, file))
