#!/bin/sh
# Lends idle nodes of a Slurm cluster (askee help operators/clusters): sbatch --array=1-20 askee.sbatch TERMS
#SBATCH --job-name=askee
#SBATCH --cpus-per-task=1
#SBATCH --mem-per-cpu=2G
#SBATCH --time=4:00:00
#SBATCH --signal=B:USR1@60
#SBATCH --nice=10000
exec askee lend site.txt --accept-terms "$1" --idle 1m
