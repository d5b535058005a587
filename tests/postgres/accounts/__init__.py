"""Sessions and second factors on PostgreSQL."""
