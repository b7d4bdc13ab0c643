# The test encrypts this file.
db_password: 'Sw0rd"fish&42'
