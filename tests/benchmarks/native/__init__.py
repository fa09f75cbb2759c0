"""``bench run`` beside the load generators and official clients of the real systems."""
