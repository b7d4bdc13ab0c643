apt-get install -y -qq --no-install-recommends nftables
