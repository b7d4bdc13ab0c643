size: all
