# The test encrypts this file.
db_password: 'Sw0rd"fish&42'
clients: {K3yAsT0ken: reporting}
