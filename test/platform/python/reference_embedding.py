"""Prints the embedding of a text as JSON. It uses transformers and ONNX Runtime, and no code of the guide."""

import json
import sys

import numpy as np
from huggingface_hub import hf_hub_download
from onnxruntime import InferenceSession
from transformers import AutoTokenizer

# The length that sentence-transformers uses for this model.
MAX_TOKENS = 256

tokenizer = AutoTokenizer.from_pretrained("sentence-transformers/all-MiniLM-L6-v2")
inputs = tokenizer(sys.argv[1], truncation=True, max_length=MAX_TOKENS, return_tensors="np")
session = InferenceSession(hf_hub_download("Xenova/all-MiniLM-L6-v2", "onnx/model.onnx"))
[states] = session.run(["last_hidden_state"], dict(inputs))
mean = states[0].mean(axis=0)
print(json.dumps((mean / np.linalg.norm(mean)).tolist()))
