/* Threads for a program that runs one worker at a time: pthread_create runs the worker to its end. */
#pragma once
#include <stdlib.h>

#define pthread_t int
#define pthread_mutex_t int
#define pthread_cond_t int

#define pthread_create(thread, attributes, start, argument) ((start)(argument), 0)
#define pthread_exit(result) return (result)
#define pthread_join(thread, result) 0
#define pthread_mutex_init(mutex, attributes) 0
#define pthread_mutex_destroy(mutex) 0
#define pthread_mutex_lock(mutex) 0
#define pthread_mutex_unlock(mutex) 0
#define pthread_cond_init(condition, attributes) 0
#define pthread_cond_destroy(condition) 0
#define pthread_cond_broadcast(condition) 0
/* No other thread exists that could signal the condition. */
#define pthread_cond_wait(condition, mutex) abort()
