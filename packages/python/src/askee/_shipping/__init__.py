"""
Works out what a job must send to volunteers, and pickles its calls.

`shipment.py` packs the calls of a task, and `pickler.py` serializes their functions, classes and values.
"""

from .pickler import CallPickler
from .shipment import Call, Parcel, Shipment

__all__ = ["Call", "CallPickler", "Parcel", "Shipment"]
