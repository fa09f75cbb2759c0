"""Maelstrom's protocol, in which a node is a program that exchanges JSON lines on stdin and stdout.

This package has what such a program meets: its clients, the services and the topologies. Its process is the child of a
node actor; see :mod:`bench.runtime.ray.node.program`.
"""
