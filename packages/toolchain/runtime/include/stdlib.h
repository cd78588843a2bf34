#pragma once
#include_next <stdlib.h>

/* The reentrant generators of Linux (random.c). */
#if defined _GNU_SOURCE || defined _BSD_SOURCE
#ifdef __cplusplus
extern "C" {
#endif
struct random_data { int *state; };
int random_r(struct random_data *, int *);
int srandom_r(unsigned, struct random_data *);
int initstate_r(unsigned, char *, size_t, struct random_data *);
int setstate_r(char *, struct random_data *);

struct drand48_data { unsigned short __words[3]; };
int srand48_r(long, struct drand48_data *);
int drand48_r(struct drand48_data *, double *);
int lrand48_r(struct drand48_data *, long *);
int mrand48_r(struct drand48_data *, long *);
#ifdef __cplusplus
}
#endif
#endif
