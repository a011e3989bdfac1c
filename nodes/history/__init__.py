"""What happens to old data: archives, and the export and erasure of a driver's data."""
