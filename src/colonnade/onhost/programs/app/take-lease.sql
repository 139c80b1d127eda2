UPDATE colonnade.leases
SET holder = %(token)s, server = %(server)s, released_in = ''
WHERE process = %(process)s AND holder = %(holder)s AND renewals = %(renewals)s
