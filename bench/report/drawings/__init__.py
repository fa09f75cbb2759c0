"""Drawings of single runs and of violations, as SVG or as text."""
