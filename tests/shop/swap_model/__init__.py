"""Random swaps, additions, exchanges and refunds, against an independent model."""
