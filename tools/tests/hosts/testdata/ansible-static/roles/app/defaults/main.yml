{of_app: shared, unit: app}
