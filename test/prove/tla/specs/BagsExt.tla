------------------------------ MODULE BagsExt ------------------------------
\* Stands in for the community module, which TLC's Maven artifact lacks.
LOCAL INSTANCE Integers
LOCAL INSTANCE Bags

BagAdd(bag, element) == bag (+) SetToBag({element})

\* Applies Add(result, element) once for each copy in the bag.
FoldBag(Add(_, _), base, bag) ==
    LET copies == UNION {{<<element, n>> : n \in 1..bag[element]} : element \in DOMAIN bag}
        fold[left \in SUBSET copies] ==
            IF left = {} THEN base
            ELSE LET copy == CHOOSE any \in left : TRUE IN Add(fold[left \ {copy}], copy[1])
    IN fold[copies]
=============================================================================
