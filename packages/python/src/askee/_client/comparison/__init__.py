"""Compares a sample of the volunteers' results with those of the researcher's own Python."""
