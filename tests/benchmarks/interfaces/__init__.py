"""The benchmark of each feature through each of its interfaces."""
