"""Works out what a job must send to volunteers, and pickles its calls. `shipment.py` is the place to start."""

from .shipment import Call, CallPickler, Parcel, Shipment

__all__ = ["Call", "CallPickler", "Parcel", "Shipment"]
